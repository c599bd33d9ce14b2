import authorityChanges from './authority-changes.txt'
import { deployWith } from './baton.js'
import site from './site.txt'
import genesis from './genesis.json'

export { ClusterAuthority, default, NetworkDirectory } from './baton.js'

deployWith({ genesis, authorityChanges, site })
