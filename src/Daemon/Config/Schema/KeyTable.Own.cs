using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Settings that Consul does not have.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] OwnKeys =
    [
        new("acl.initial_tokens", KeyType.Block, IsSecret: true,
            Description: "Tokens that the leader of the primary datacenter creates, only until ACLs are bootstrapped. Written by `init`."),
        new("acl.initial_tokens.agent", KeyType.StringMap,
            Description: "Maps node names to secret IDs. Each token gets the node identity of its node."),
        new("acl.initial_tokens.dns", KeyType.StringMap,
            Description: "Maps node names to secret IDs. Each token gets the policy `agent-dns`, which reads all nodes and services."),
        new("acl.join_token", KeyType.String, Reloadable: true, IsSecret: true,
            Description: "A [join token](../operate/variables.md), which supplies the agent's certificate, gossip key and tokens, and "
                + "implies the settings that `init` writes."),
        new("acl.restrict_escape_hatches", KeyType.Bool, ComputedDefault: "only new or changed ones in the HTTP API",
            Description: "Requires `mesh:write` for [Envoy escape hatches](mesh.md#escape-hatches). Set it on all agents. "
                + "Written by `init`."),
        new("api_version", KeyType.String, Default: "1.10",
            Description: "The Consul version to behave as where [versions conflict](compatibility.md#api-version): `1.10` or `1.21`. "
                + "A server that has [imported](../operate/migrate.md) the data of Consul 1.14 or later defaults to `1.21`."),
        new("auto_renew", KeyType.Block, Description: "[Renews the agent's certificate](../operate/certificates.md). Written by `init`."),
        new("auto_renew.enabled", KeyType.Bool, Default: false,
            Description: "Replaces `cert_file` before it expires, and follows CA rotations. The current files are in `DATA_DIR/tls`."),
        new("auto_renew.issuer_file", KeyType.String,
            Description: "A server's intermediate CA and its key. Required on servers without a join token."),
        new("auto_renew.lifetime", KeyType.Duration, Reloadable: true, Default: "2160h",
            Description: "The lifetime of the certificates that a server issues. Must be between `10s` and `87600h`."),
        new("datacenter_groups", KeyType.StringListMap, Reloadable: true,
            Description: "Maps the name of each [group](../operate/datacenter-groups.md) to its datacenters. `*` stands for all."),
        new("dns_config.stale_if_error", KeyType.Duration, Reloadable: true, Default: "0s",
            Description: "The maximum age of the [last results](../use/dns.md#outages) that a client agent serves while no server is "
                + "available. Zero disables them. Written by `init`."),
        new("initial_state_level", KeyType.Int, Default: StateFeature.SupportedLevel,
            Description: "The [state level](../operate/upgrades.md#state-level) at which a new cluster starts, also from `restore`. If "
                + "Consul servers are to join later, set 0 on every server."),
        new("kv_replication", KeyType.BlockList, Description: "Key prefixes that the leader replicates from other datacenters."),
        new("kv_replication[].destination_prefix", KeyType.String, ComputedDefault: "`prefix`",
            Description: "The prefix under which the keys are stored in this datacenter. Destinations must not overlap."),
        new("kv_replication[].excludes", KeyType.StringList,
            Description: "Prefixes of source keys that are not replicated. Their counterparts in this datacenter are left alone."),
        new("kv_replication[].prefix", KeyType.String, Description: "The prefix in the source datacenter. Must end with a slash."),
        new("kv_replication[].source_datacenter", KeyType.String, Description: "The datacenter from which the keys are read."),
        new("kv_replication[].token", KeyType.String, ComputedDefault: "the replication token",
            Description: "A token with `key:read` on the whole prefix in the source datacenter."),
        new("limits.kv_max_store_size", KeyType.Int, Reloadable: true, ComputedDefault: "3/8 of the server's heap limit",
            Description: "The [size of the KV store](kv.md#size-limit) with its history, in bytes, beyond which the leader rejects writes "
                + "that grow it. 0 selects the default, and a negative value means no limit."),
        new("limits.overload_max_delay", KeyType.Duration, Reloadable: true, Default: "10s",
            Description: "How long the queued requests of a flooding client may wait before its further expensive requests are rejected."),
        new("limits.overload_protection", KeyType.Bool, Reloadable: true, Default: true,
            Description: "Queues expensive requests fairly, and [limits clients that flood the agent](limits.md#expensive-requests) "
                + "with them."),
        new("limits.peering_import_rate", KeyType.Int, Default: 10_000,
            Description: "The imported nodes, instances and checks that one cluster peer may change per second, after a burst of ten "
                + "seconds' worth. Further changes are delayed and merged."),
        new("limits.peering_max_heap_percent", KeyType.Int, Default: 25,
            Description: "The share of the leader's heap limit, or else of its host's memory, that the imports of all peers may need."),
        new("limits.peering_max_import_size", KeyType.Int, Default: 256 * 1024 * 1024,
            Description: "The maximum total size of the services imported from one cluster peer, in bytes as they are received."),
        new("limits.peering_max_instances", KeyType.Int, Default: 250_000,
            Description: "The maximum number of instances imported from one cluster peer."),
        new("limits.peering_max_message_size", KeyType.Int, Default: 50 * 1024 * 1024,
            Description: "The maximum size of a message from a cluster peer, in bytes, and the bytes that are read from it per second."),
        new("limits.peering_max_services", KeyType.Int, Default: 25_000,
            Description: "The maximum number of services imported from one cluster peer, including `-sidecar-proxy` services."),
        new("max_state_level", KeyType.Int, Reloadable: true, ComputedDefault: "no limit",
            Description: "The highest [state level](../operate/upgrades.md#state-level) to which this server lets its cluster rise."),
        new("preset", KeyType.String, Description: "With `recommended`, replaces some defaults with [the values of `init`](#preset)."),
        new("restore", KeyType.String,
            Description: "A snapshot file from which the servers bootstrap a new cluster. Ignored by a server that has Raft data."),
        new("restore_resumes_peerings", KeyType.Bool, Default: false,
            Description: "Keeps `restore` from [pausing the peerings](peering.md#after-a-restore) of a backup. `init rebuild` sets it."),
        new("snapshot_schedule", KeyType.Block, Reloadable: true, Description: "Snapshots that a server saves automatically."),
        new("snapshot_schedule.interval", KeyType.Duration, Reloadable: true, Default: "1h",
            Description: "The interval between snapshots. At least `1s`, or zero to disable the schedule."),
        new("snapshot_schedule.path", KeyType.String, Reloadable: true,
            Description: "The directory in which snapshots are saved. Setting it enables the schedule."),
        new("snapshot_schedule.retain", KeyType.Int, Reloadable: true, Default: 24,
            Description: "The number of snapshots to retain. Zero retains all snapshots."),
        new("snapshot_schedule.retain_time", KeyType.Duration, Reloadable: true, Default: "0s",
            Description: "How long snapshots are retained. Zero retains them indefinitely."),
        new("stop_on_stdin_close", KeyType.Bool, Default: false,
            Description: "Stops the agent as on SIGINT when its standard input ends, so that it does not outlive a parent process."),
        new("xds.dynamic_updates", KeyType.Bool, Default: false,
            Description: "The default of [`envoy_dynamic_updates`](mesh.md#dynamic-updates) for the sidecars that this agent serves. "
                + "Written by `init`."),
    ];
}
