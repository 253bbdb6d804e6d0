using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Builds the node options of the LAN and WAN pools from the agent configuration.</summary>
internal static class PoolOptions
{
    /// <summary>Relative to the data directory.</summary>
    private const string SnapshotFolder = "serf";

    public static GossipNodeOptions Lan(AgentConfig config, Member self, ForeignServerFilter border) => new()
    {
        Name = self.Name,
        Bind = config.Addresses.GetLanListener(),
        Advertise = config.Addresses.SerfLanAdvertise,
        Tags = self.Tags,
        Admission = new LanAdmission(config.Node.Name, config.Node.Id, config.Node.Datacenter, border),
        Swim = Swim(SwimOptions.ConsulLan, config.Gossip.Lan),
        Serf = Serf(config.Gossip.ReconnectTimeoutLan, config.Node.DisableCoordinates),
        VerifyIncoming = config.Gossip.EncryptVerifyIncoming,
        VerifyOutgoing = config.Gossip.EncryptVerifyOutgoing,
        SnapshotPath = LanSnapshotPath(config),
        // JoinGate inspects each member first.
        RejoinsAtStart = false,
        RejoinAfterLeave = config.Join.RejoinAfterLeave,
    };

    public static GossipNodeOptions Wan(AgentConfig config, Member self) => new()
    {
        Name = self.Name,
        Bind = config.Addresses.GetServerListener(config.Addresses.SerfWanBind!),
        Advertise = config.Addresses.SerfWanAdvertise,
        Tags = self.Tags,
        Admission = new WanAdmission(),
        Swim = Swim(SwimOptions.ConsulWan, config.Gossip.Wan),
        Serf = Serf(config.Gossip.ReconnectTimeoutWan, config.Node.DisableCoordinates),
        VerifyIncoming = config.Gossip.EncryptVerifyIncoming,
        VerifyOutgoing = config.Gossip.EncryptVerifyOutgoing,
        SnapshotPath = FilePath(config, "remote.snapshot"),
        RejoinAfterLeave = config.Join.RejoinAfterLeave,
    };

    /// <summary>Applies the configured tuning. Dev mode needs no special case, because its timings are configuration defaults.</summary>
    private static SwimOptions Swim(SwimOptions profile, GossipPoolConfig tuning) => profile with
    {
        GossipInterval = tuning.GossipInterval,
        GossipNodes = tuning.GossipNodes,
        ProbeInterval = tuning.ProbeInterval,
        ProbeTimeout = tuning.ProbeTimeout,
        SuspicionMult = tuning.SuspicionMult,
        RetransmitMult = tuning.RetransmitMult,
        AllowedNetworks = [.. (tuning.AllowedCidrs ?? []).Select(Range)],
    };

    private static SerfOptions Serf(TimeSpan reconnectTimeout, bool disableCoordinates)
    {
        SerfOptions options = SerfOptions.Consul with { Coordinates = !disableCoordinates };
        return reconnectTimeout > TimeSpan.Zero ? options with { ReconnectTimeout = reconnectTimeout } : options;
    }

    private static AddressRange Range(IPNetwork network) =>
        GossipAddress.TryFrom(network.BaseAddress.GetAddressBytes(), 0, out GossipAddress address)
            ? new AddressRange(address, network.PrefixLength)
            : throw new ArgumentException($"{network} is not a valid network");

    /// <summary>Returns the path of a gossip state file, or null in dev mode, where nothing is persisted.</summary>
    public static string? FilePath(AgentConfig config, string name) =>
        config.Node.DevMode || config.Node.DataDir.Length == 0 ? null : Path.Combine(config.Node.DataDir, SnapshotFolder, name);

    /// <summary>Returns the path of the LAN pool's Serf snapshot, or null if the agent stores no files.</summary>
    public static string? LanSnapshotPath(AgentConfig config) => FilePath(config, "local.snapshot");
}
