using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Builds this agent's member record for the LAN pool, with the tags that servers and clients use to discover each other.
/// </summary>
internal static class LocalMember
{
    /// <summary>The tag with the Consul.Fast version. The <c>build</c> tag has the API level, by which peers enable features.</summary>
    public const string ProductTag = "consul_fast";

    /// <param name="rpcPort">The server's actual RPC port; 0 to use the configured port.</param>
    /// <param name="wanPort">The server's actual Serf WAN port; 0 to use the configured port.</param>
    public static Member Create(AgentConfig config, int rpcPort = 0, int wanPort = 0) => new(
        config.Node.Name,
        config.Addresses.SerfLanAdvertise.Address,
        config.Addresses.SerfLanAdvertise.Port,
        Tags(config, rpcPort, wanPort),
        MemberStatus.Alive);

    /// <summary>Builds the server's member record for the WAN pool, where names have a datacenter suffix.</summary>
    public static Member CreateWan(AgentConfig config, Member lan) => lan with
    {
        Name = $"{lan.Name}.{config.Node.Datacenter}",
        Address = config.Addresses.SerfWanAdvertise!.Address,
        Port = config.Addresses.SerfWanAdvertise.Port,
        Tags = [.. lan.Tags.Where(static tag => tag.Key != "wan_join_port")],
    };

    private static List<KeyValuePair<string, string>> Tags(AgentConfig config, int rpcPort, int wanPort)
    {
        var tags = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            // Advertise the new ACL mode from the start: Consul servers stay in legacy (pre-1.4) mode while any server advertises another
            // value.
            ["acls"] = config.Acl.Enabled ? "1" : "0",
            ["build"] = config.ApiVersion.Release + ":",
            [ProductTag] = ConsulVersion.Product,
            ["dc"] = config.Node.Datacenter,
            ["id"] = config.Node.Id,
            ["role"] = config.Server.Enabled ? "consul" : "node",
            ["segment"] = "",
            ["vsn"] = config.Node.Protocol.ToString(CultureInfo.InvariantCulture),
            ["vsn_max"] = "3",
            ["vsn_min"] = "2",
        };
        if (config.Server.Enabled) AddServerTags(config, tags, rpcPort, wanPort);
        else if (config.Gossip.AdvertiseReconnectTimeout > TimeSpan.Zero)
            tags["rc_tm"] = GoDuration.Format(config.Gossip.AdvertiseReconnectTimeout);
        return [.. tags];
    }

    private static void AddServerTags(AgentConfig config, SortedDictionary<string, string> tags, int rpcPort, int wanPort)
    {
        tags[ServerTags.LevelTag] = StateFeature.SupportedLevel.ToString(CultureInfo.InvariantCulture);
        if (config.Server.MaxStateLevel is { } cap) tags[ServerTags.LevelCapTag] = cap.ToString(CultureInfo.InvariantCulture);
        tags["ft_fs"] = "1";
        tags["ft_si"] = "1";
        tags["port"] = Port(rpcPort, config.Addresses.RpcAdvertise.Port);
        tags["raft_vsn"] = "3";
        if (config.Server.Bootstrap) tags["bootstrap"] = "1";
        else if (config.Server.BootstrapExpect > 0) tags["expect"] = config.Server.BootstrapExpect.ToString(CultureInfo.InvariantCulture);
        if (config.Server.ReadReplica) tags["nonvoter"] = tags["read_replica"] = "1";
        if (config.Tls.CaFile.Length > 0 || config.Tls.CaPath.Length > 0) tags["use_tls"] = "1";
        if (config.Addresses.SerfWanAdvertise is { } wan) tags["wan_join_port"] = Port(wanPort, wan.Port);
    }

    private static string Port(int actual, int configured) =>
        (actual > 0 ? actual : configured).ToString(CultureInfo.InvariantCulture);
}
