// A daemon of the Cosmos SDK with the stock modules that judge a validator. It checks no signature of a transaction, so anybody can plan an upgrade.
package main

import (
	"context"
	"encoding/json"
	"io"
	"os"

	"cosmossdk.io/core/store"
	"cosmossdk.io/log"
	storetypes "cosmossdk.io/store/types"
	"cosmossdk.io/x/evidence"
	evidencekeeper "cosmossdk.io/x/evidence/keeper"
	evidencetypes "cosmossdk.io/x/evidence/types"
	"cosmossdk.io/x/tx/signing"
	"cosmossdk.io/x/upgrade"
	upgradekeeper "cosmossdk.io/x/upgrade/keeper"
	upgradetypes "cosmossdk.io/x/upgrade/types"
	abci "github.com/cometbft/cometbft/abci/types"
	cometconfig "github.com/cometbft/cometbft/config"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/baseapp"
	"github.com/cosmos/cosmos-sdk/client"
	"github.com/cosmos/cosmos-sdk/client/flags"
	"github.com/cosmos/cosmos-sdk/client/keys"
	"github.com/cosmos/cosmos-sdk/codec"
	"github.com/cosmos/cosmos-sdk/codec/address"
	codectypes "github.com/cosmos/cosmos-sdk/codec/types"
	"github.com/cosmos/cosmos-sdk/runtime"
	"github.com/cosmos/cosmos-sdk/server"
	"github.com/cosmos/cosmos-sdk/server/api"
	servercmd "github.com/cosmos/cosmos-sdk/server/cmd"
	"github.com/cosmos/cosmos-sdk/server/config"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	"github.com/cosmos/cosmos-sdk/std"
	sdk "github.com/cosmos/cosmos-sdk/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	"github.com/cosmos/cosmos-sdk/x/auth"
	authkeeper "github.com/cosmos/cosmos-sdk/x/auth/keeper"
	authtx "github.com/cosmos/cosmos-sdk/x/auth/tx"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	"github.com/cosmos/cosmos-sdk/x/bank"
	bankkeeper "github.com/cosmos/cosmos-sdk/x/bank/keeper"
	consensuskeeper "github.com/cosmos/cosmos-sdk/x/consensus/keeper"
	"github.com/cosmos/cosmos-sdk/x/genutil"
	genutilcli "github.com/cosmos/cosmos-sdk/x/genutil/client/cli"
	genutiltypes "github.com/cosmos/cosmos-sdk/x/genutil/types"
	"github.com/cosmos/cosmos-sdk/x/slashing"
	slashingkeeper "github.com/cosmos/cosmos-sdk/x/slashing/keeper"
	slashingtypes "github.com/cosmos/cosmos-sdk/x/slashing/types"
	"github.com/cosmos/cosmos-sdk/x/staking"
	stakingkeeper "github.com/cosmos/cosmos-sdk/x/staking/keeper"
	stakingtypes "github.com/cosmos/cosmos-sdk/x/staking/types"
	"github.com/cosmos/gogoproto/proto"
	"github.com/spf13/cast"
	"github.com/spf13/cobra"
)

// The name of the upgrade that this build can apply.
var version string

const defaultHome = ".sdkd"

var (
	authority = authtypes.NewModuleAddress("gov").String()
	users     = address.NewBech32Codec("cosmos")
	operators = address.NewBech32Codec("cosmosvaloper")
	registry  = must(codectypes.NewInterfaceRegistryWithOptions(codectypes.InterfaceRegistryOptions{
		ProtoFiles: proto.HybridResolver, SigningOptions: signing.Options{AddressCodec: users, ValidatorAddressCodec: operators},
	}))
	cdc    = codec.NewProtoCodec(registry)
	txs    = authtx.NewTxConfig(cdc, authtx.DefaultSignModes)
	basics = module.NewBasicManager(auth.AppModuleBasic{}, bank.AppModuleBasic{}, staking.AppModuleBasic{}, slashing.AppModuleBasic{},
		evidence.AppModuleBasic{}, genutil.NewAppModuleBasic(genutiltypes.DefaultMessageValidator))
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type app struct{ *baseapp.BaseApp }

func (app) RegisterAPIRoutes(*api.Server, config.APIConfig)   {}
func (app) RegisterTxService(client.Context)                  {}
func (app) RegisterTendermintService(client.Context)          {}
func (app) RegisterNodeService(client.Context, config.Config) {}

func newApp(logger log.Logger, db dbm.DB, _ io.Writer, options servertypes.AppOptions) servertypes.Application {
	base := baseapp.NewBaseApp("sdkd", logger, db, txs.TxDecoder(), server.DefaultBaseappOptions(options)...)
	base.SetInterfaceRegistry(registry)
	mount := func(name string) store.KVStoreService {
		key := storetypes.NewKVStoreKey(name)
		base.MountStores(key)
		return runtime.NewKVStoreService(key)
	}
	base.SetParamStore(consensuskeeper.NewKeeper(cdc, mount("consensus"), authority, runtime.EventService{}).ParamsStore)
	pool := []string{authtypes.Burner, authtypes.Staking}
	pools := map[string][]string{authtypes.FeeCollectorName: nil, stakingtypes.BondedPoolName: pool, stakingtypes.NotBondedPoolName: pool}
	accounts := authkeeper.NewAccountKeeper(cdc, mount("acc"), authtypes.ProtoBaseAccount, pools, users, "cosmos", authority)
	coins := bankkeeper.NewBaseKeeper(cdc, mount("bank"), accounts, nil, authority, logger)
	stakes := stakingkeeper.NewKeeper(cdc, mount("staking"), accounts, coins, authority, operators, address.NewBech32Codec("cosmosvalcons"))
	slashes := slashingkeeper.NewKeeper(cdc, codec.NewLegacyAmino(), mount("slashing"), stakes, authority)
	stakes.SetHooks(slashes.Hooks())
	upgrades := upgradekeeper.NewKeeper(nil, mount("upgrade"), cdc, cast.ToString(options.Get(flags.FlagHome)), base, authority)
	upgrades.SetUpgradeHandler(version, func(_ context.Context, _ upgradetypes.Plan, from module.VersionMap) (module.VersionMap, error) {
		return from, nil
	})
	upgradetypes.RegisterMsgServer(base.MsgServiceRouter(), upgradekeeper.NewMsgServerImpl(upgrades))
	modules := module.NewManager(
		auth.NewAppModule(cdc, accounts, nil, nil),
		bank.NewAppModule(cdc, coins, accounts, nil),
		staking.NewAppModule(cdc, stakes, accounts, coins, nil),
		slashing.NewAppModule(cdc, slashes, accounts, coins, stakes, nil, registry),
		evidence.NewAppModule(*evidencekeeper.NewKeeper(cdc, mount("evidence"), stakes, slashes, users, runtime.ProvideCometInfoService())),
		genutil.NewAppModule(accounts, stakes, base, txs),
	)
	must(0, modules.RegisterServices(module.NewConfigurator(cdc, base.MsgServiceRouter(), base.GRPCQueryRouter())))
	base.SetInitChainer(func(ctx sdk.Context, request *abci.RequestInitChain) (*abci.ResponseInitChain, error) {
		var state map[string]json.RawMessage
		must(0, json.Unmarshal(request.AppStateBytes, &state))
		must(0, upgrades.SetModuleVersionMap(ctx, modules.GetVersionMap()))
		return modules.InitGenesis(ctx, cdc, state)
	})
	base.SetPreBlocker(func(ctx sdk.Context, _ *abci.RequestFinalizeBlock) (*sdk.ResponsePreBlock, error) {
		_, err := upgrade.PreBlocker(ctx, upgrades)
		return &sdk.ResponsePreBlock{}, err
	})
	base.SetBeginBlocker(modules.BeginBlock)
	base.SetEndBlocker(modules.EndBlock)
	return must(app{base}, base.LoadLatestVersion())
}

// plan HEIGHT schedules the upgrade "v2".
func plan(node client.Context, args []string) any {
	tx := txs.NewTxBuilder()
	tx.SetGasLimit(1_000_000)
	must(0, tx.SetMsgs(&upgradetypes.MsgSoftwareUpgrade{Authority: authority, Plan: upgradetypes.Plan{Name: "v2", Height: cast.ToInt64(args[0])}}))
	return must(node.BroadcastTxSync(must(txs.TxEncoder()(tx.GetTx()))))
}

// verdict MONIKER prints what the modules hold against a validator.
func verdict(node client.Context, args []string) any {
	ctx := context.Background()
	for _, one := range must(stakingtypes.NewQueryClient(node).Validators(ctx, &stakingtypes.QueryValidatorsRequest{})).Validators {
		if one.GetMoniker() == args[0] {
			must(0, one.UnpackInterfaces(registry))
			request := slashingtypes.QuerySigningInfoRequest{ConsAddress: sdk.ConsAddress(must(one.GetConsAddr())).String()}
			info := must(slashingtypes.NewQueryClient(node).SigningInfo(ctx, &request)).ValSigningInfo
			proofs := must(evidencetypes.NewQueryClient(node).AllEvidence(ctx, &evidencetypes.QueryAllEvidenceRequest{})).Evidence
			return map[string]any{"jailed": one.Jailed, "tombstoned": info.Tombstoned, "missed": info.MissedBlocksCounter, "evidence": len(proofs)}
		}
	}
	return nil
}

func main() {
	std.RegisterInterfaces(registry)
	basics.RegisterInterfaces(registry)
	upgradetypes.RegisterInterfaces(registry)
	root := &cobra.Command{Use: "sdkd", PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
		cmd.SetOut(os.Stdout)
		initial := client.Context{}.WithCodec(cdc).WithInterfaceRegistry(registry).WithTxConfig(txs).WithInput(os.Stdin).WithAccountRetriever(authtypes.AccountRetriever{})
		must(0, client.SetCmdClientContextHandler(initial, cmd))
		settings := config.DefaultConfig()
		settings.MinGasPrices = "0stake"
		return server.InterceptConfigsPreRunHandler(cmd, config.DefaultConfigTemplate, settings, cometconfig.DefaultConfig())
	}}
	server.AddCommands(root, defaultHome, newApp, nil, func(*cobra.Command) {})
	root.AddCommand(genutilcli.InitCmd(basics, defaultHome), genutilcli.Commands(txs, basics, defaultHome), keys.Commands())
	for name, ask := range map[string]func(client.Context, []string) any{"plan": plan, "verdict": verdict} {
		cmd := &cobra.Command{Use: name, RunE: func(cmd *cobra.Command, args []string) error {
			return json.NewEncoder(os.Stdout).Encode(ask(must(client.GetClientQueryContext(cmd)), args))
		}}
		flags.AddQueryFlagsToCmd(cmd)
		root.AddCommand(cmd)
	}
	if servercmd.Execute(root, "", defaultHome) != nil {
		os.Exit(1)
	}
}
