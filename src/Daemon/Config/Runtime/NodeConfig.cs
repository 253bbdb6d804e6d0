using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The agent's identity and process settings.</summary>
internal sealed record NodeConfig
{
    /// <summary>Dev mode: an in-memory server that persists nothing.</summary>
    public bool DevMode { get; init; }

    public string Name { get; init; } = "";

    /// <summary>Whether the configuration is reloaded when its files change.</summary>
    public bool AutoReload { get; init; }

    public bool StopOnStdinClose { get; init; }

    /// <summary>The configured node ID; empty if it comes from the data directory.</summary>
    public string Id { get; init; } = "";

    /// <summary>Node metadata; never null.</summary>
    public SortedMap<string> Meta { get; init; } = SortedMap<string>.Empty;

    /// <summary>Null if no region is configured.</summary>
    public Locality? Locality { get; init; }

    /// <summary>The datacenter name, in lowercase.</summary>
    public string Datacenter { get; init; } = KeyDefaults.Text("datacenter");

    public string PrimaryDatacenter { get; init; } = KeyDefaults.Text("datacenter");

    /// <summary>Empty only in development mode.</summary>
    public string DataDir { get; init; } = "";

    /// <summary>The path of the PID file; empty for none.</summary>
    public string PidFile { get; init; } = "";

    /// <summary>Whether a new node ID is random instead of derived from the host.</summary>
    public bool DisableHostNodeId { get; init; } = KeyDefaults.Flag("disable_host_node_id");

    /// <summary>Whether the agent leaves the cluster on SIGTERM.</summary>
    public bool LeaveOnTerminate { get; init; } = KeyDefaults.Flag("leave_on_terminate");

    /// <summary>Whether SIGINT stops the agent immediately, without leaving the cluster.</summary>
    public bool SkipLeaveOnInterrupt { get; init; }

    public bool EnableDebug { get; init; }

    public bool DisableRemoteExec { get; init; } = KeyDefaults.Flag("disable_remote_exec");

    public bool DisableUpdateCheck { get; init; }

    public bool DisableAnonymousSignature { get; init; }

    public bool DisableCoordinates { get; init; }

    /// <summary>Whether responses use WAN addresses for nodes in other datacenters.</summary>
    public bool TranslateWanAddresses { get; init; }

    /// <summary>RPC protocol version, 2 or 3.</summary>
    public int Protocol { get; init; } = KeyDefaults.Int("protocol");
}
