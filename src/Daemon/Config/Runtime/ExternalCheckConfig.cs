using System.Net;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings for running the checks of nodes that have no agent.</summary>
internal sealed record ExternalCheckConfig
{
    /// <summary>The metadata by which consul-esm selects nodes.</summary>
    public static readonly SortedMap<string> DefaultNodeMeta = SortedMap<string>.Create([new("external-node", "true")]);

    public bool Enabled { get; init; }

    public IReadOnlyList<IPNetwork> AllowedNetworks { get; init; } = [];

    /// <summary>The pairs that a node must have; empty selects all nodes.</summary>
    public SortedMap<string> NodeMeta { get; init; } = DefaultNodeMeta;

    public string Group { get; init; } = KeyDefaults.Text("external_checks.group");

    /// <summary>Empty for the agent token.</summary>
    public string Token { get; init; } = "";

    public bool Deregister { get; init; }

    /// <summary>Whether the group selects the default nodes of consul-esm. Any other group is meant to run beside it.</summary>
    public bool YieldsToEsm => NodeMeta.Count == 0 || SortedMap<string>.Same(NodeMeta, DefaultNodeMeta);

    /// <summary>Returns whether running checks can continue after a reload.</summary>
    public bool RunsSameChecks(ExternalCheckConfig other) => Deregister == other.Deregister
        && AllowedNetworks.SequenceEqual(other.AllowedNetworks) && SortedMap<string>.Same(NodeMeta, other.NodeMeta);
}
