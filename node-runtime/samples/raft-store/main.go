// Command raft-store is a replicated key-value store on the unchanged go.etcd.io/raft, in which each member is a Baton cluster.
//
//	raft-store CLUSTER/NODE=HOST:PORT...
//
// The arguments name every node of every member, and are the same everywhere.
package main

import (
	"bytes"
	"context"
	"io"
	"log"
	"maps"
	"math"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const (
	tick = 50 * time.Millisecond
	// A checkpoint follows after so many entries, or so many bytes of them.
	checkpointEntries, checkpointBytes = 1000, 32 << 20
	// One Ready must fit one append, which takes 4 MB.
	messageBytes, messagesInFlight = 128 << 10, 16
)

func main() {
	id, listen, addresses := members(os.Args[1:], os.Getenv("BATON_CLUSTER"), os.Getenv("BATON_NODE"))
	voters := &pb.ConfState{Voters: slices.Sorted(maps.Keys(addresses))}
	storage := raft.NewMemoryStorage()
	wal, err := OpenWAL(os.Getenv("BATON_LOG"), storage)
	must(err)
	// Baton returns an empty log only to a new member. All members begin with the same snapshot.
	if last, _ := storage.LastIndex(); last == 0 {
		first := &pb.SnapshotMetadata{ConfState: voters, Index: new(uint64(1)), Term: new(uint64(1))}
		must(storage.ApplySnapshot(&pb.Snapshot{Data: []byte("{}"), Metadata: first}))
		must(storage.SetHardState(&pb.HardState{Term: new(uint64(1)), Commit: new(uint64(1))}))
		checkpoint(wal, storage)
	}
	node := raft.RestartNode(&raft.Config{
		ID: id, Storage: storage, ElectionTick: 10, HeartbeatTick: 1, PreVote: true, CheckQuorum: true,
		MaxSizePerMsg: messageBytes, MaxInflightMsgs: messagesInFlight, MaxUncommittedEntriesSize: messageBytes * messagesInFlight,
	})
	store := NewStore(node)
	snapshot, _ := storage.Snapshot()
	store.Restore(snapshot)
	http.HandleFunc("POST /raft", func(_ http.ResponseWriter, r *http.Request) {
		message := new(pb.Message)
		if body, err := io.ReadAll(r.Body); err != nil || proto.Unmarshal(body, message) != nil {
			return
		}
		if message.GetType() != pb.MsgProp {
			_ = node.Step(r.Context(), message)
			return
		}
		go func() { // A proposal waits for a leader, and must not hold up the votes behind it.
			within, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			_ = node.Step(within, message)
		}()
	})
	http.Handle("/kv/{key}", store)
	go func() { must(http.ListenAndServe(listen, nil)) }()
	run(node, storage, wal, store, voters, sender(addresses))
}

// run is Raft's usual loop: persist, then send. If Baton refuses to persist, the process ends.
func run(node raft.Node, storage *raft.MemoryStorage, wal *WAL, store *Store, voters *pb.ConfState, send func(*pb.Message)) {
	ticks := time.Tick(tick)
	for entries, size := 0, 0; ; {
		select {
		case <-ticks:
			node.Tick()
		case ready := <-node.Ready():
			hasSnapshot := !raft.IsEmptySnap(ready.Snapshot)
			if hasSnapshot {
				must(storage.ApplySnapshot(ready.Snapshot))
				store.Restore(ready.Snapshot)
			}
			if !raft.IsEmptyHardState(ready.HardState) {
				must(storage.SetHardState(ready.HardState))
			}
			must(storage.Append(ready.Entries))
			if hasSnapshot {
				checkpoint(wal, storage)
			} else if ready.MustSync {
				state, _, _ := storage.InitialState()
				must(wal.Save(nil, ready.Entries, state))
			}
			for _, message := range ready.Messages {
				send(message)
				if message.GetType() == pb.MsgSnap {
					// If it is lost, the follower rejects the next entries, and gets it again.
					node.ReportSnapshot(message.GetTo(), raft.SnapshotFinish)
				}
			}
			for _, entry := range ready.CommittedEntries {
				store.Apply(entry)
				entries, size = entries+1, size+len(entry.GetData())
			}
			if entries >= checkpointEntries || size >= checkpointBytes {
				_, err := storage.CreateSnapshot(store.applied, voters, store.Snapshot())
				must(err)
				must(storage.Compact(store.applied))
				checkpoint(wal, storage)
				entries, size = 0, 0
			}
			node.Advance()
		}
	}
}

func checkpoint(wal *WAL, storage *raft.MemoryStorage) {
	snapshot, _ := storage.Snapshot()
	state, _, _ := storage.InitialState()
	first, _ := storage.FirstIndex()
	last, _ := storage.LastIndex()
	// Without entries after the snapshot, this reports an error and returns none.
	entries, _ := storage.Entries(first, last+1, math.MaxUint64)
	must(wal.Save(snapshot, entries, state))
}

// sender sends each message to all hosts of its member. Only the master's program listens.
func sender(addresses map[uint64][]string) func(*pb.Message) {
	client := &http.Client{Transport: &http.Transport{}, Timeout: 2 * time.Second}
	queues := map[uint64][]chan []byte{}
	for id, hosts := range addresses {
		for _, host := range hosts {
			queue := make(chan []byte, 64)
			queues[id] = append(queues[id], queue)
			go func() {
				for body := range queue {
					if response, err := client.Post("http://"+host+"/raft", "", bytes.NewReader(body)); err == nil {
						response.Body.Close()
					}
				}
			}()
		}
	}
	return func(message *pb.Message) {
		body, err := proto.Marshal(message)
		must(err)
		for _, queue := range queues[message.GetTo()] {
			select {
			case queue <- body:
			default: // Raft repeats what is lost.
			}
		}
	}
}

// members numbers the clusters in the order of the arguments.
func members(arguments []string, cluster, node string) (id uint64, listen string, addresses map[uint64][]string) {
	ids, addresses := map[string]uint64{}, map[uint64][]string{}
	for _, argument := range arguments {
		name, address, _ := strings.Cut(argument, "=")
		member, _, _ := strings.Cut(name, "/")
		if ids[member] == 0 {
			ids[member] = uint64(len(ids) + 1)
		}
		addresses[ids[member]] = append(addresses[ids[member]], address)
		if name == cluster+"/"+node {
			listen = address
		}
	}
	if listen == "" {
		log.Fatalf("no argument names this node as %s/%s=HOST:PORT", cluster, node)
	}
	return ids[cluster], listen, addresses
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
