using System.Text.Json;
using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>The parts of <c>/v1/agent/self</c> that the checks use.</summary>
internal sealed class AgentInfo(JsonElement root)
{
    public string Node { get; } = root.Field("Config").Text("NodeName");

    public string Datacenter { get; } = root.Field("Config").Text("Datacenter");

    /// <summary>The datacenter that a server replicates from, or its own. Empty on a client, where the setting may be left out.</summary>
    public string PrimaryDatacenter { get; } = root.Field("Config").Flag("Server") ? root.Field("Config").Text("PrimaryDatacenter") : "";

    /// <summary>The agent as a member of its LAN pool.</summary>
    public GossipMember Member { get; } = new(root.Field("Member"));

    public bool IsServer { get; } = root.Field("Config").Flag("Server");

    public bool IsDevMode { get; } = IsSet(root, "DevMode");

    /// <summary>Whether the agent knows another member of the LAN pool, in any state.</summary>
    public bool HasPeers { get; } = GetStat(root, "serf_lan", "members") is not ("" or "0" or "1");

    public string[] RetryJoin { get; } = [.. root.Field("DebugConfig").Items("RetryJoinLAN").Select(static item => item.Text())];

    /// <summary>The LAN members that respond to the agent's probes only over TCP.</summary>
    public string[] LanUdpUnreachable { get; } = GetList(root, "serf_lan", "udp_unreachable");

    public string[] WanUdpUnreachable { get; } = GetList(root, "serf_wan", "udp_unreachable");

    public bool JoinsWan { get; } = root.Field("DebugConfig").Items("RetryJoinWAN").Any();

    /// <summary>The errors of the last join, while the agent is alone in the LAN pool; otherwise empty.</summary>
    public string JoinError { get; } = GetStat(root, "join", "last_error");

    public string[] IgnoredSettings { get; } = GetSettings(root, "without_effect");

    /// <summary>The environment variables and files that the agent ignores.</summary>
    public string[] IgnoredSources { get; } = GetSettings(root, "ignored_sources");

    public string[] SettingsAwaitingRestart { get; } = GetSettings(root, "wait_for_restart");

    /// <summary>Why the last reload was rejected; empty if it succeeded.</summary>
    public string ReloadError { get; } = GetStat(root, "configuration", "reload_error");

    /// <summary>Why a client cannot write its data directory; empty if it can.</summary>
    public string DiskError { get; } = GetStat(root, "data_dir", "write_error");

    /// <summary>Why deregistrations or changes of maintenance mode are not stored; empty if all are.</summary>
    public string PendingChangesError { get; } = GetStat(root, "data_dir", "pending_changes");

    /// <summary>Why the agent cannot run external checks; empty if it can, or has not enabled them.</summary>
    public string ExternalCheckError { get; } = GetStat(root, "external_checks", "error");

    /// <summary>The local registrations that the catalog rejects.</summary>
    public (string Name, string Reason)[] Rejections { get; } =
        [.. root.Field("Stats").Members("catalog_refuses").Select(static each => (each.Name, each.Value.Text()))];

    /// <summary>What a client agent's own limits have rejected in the last minute. Servers report that with their load.</summary>
    public LimitRejections[] LimitRejections { get; } = LoadSurvey.ReadClientRejections(root);

    public bool HasGossipKey { get; } = GetStat(root, "serf_lan", "encrypted") == "true";

    public bool RequiresGossipEncryption { get; } = IsSet(root, "EncryptVerifyIncoming") && IsSet(root, "EncryptVerifyOutgoing");

    /// <summary>Whether the servers issue and renew the agent's certificate.</summary>
    public bool RenewsCertificate { get => field || UsesAutoConfig; } = IsSet(root, "AutoEncryptTLS");

    public bool UsesAutoConfig { get; } = root.Field("DebugConfig").Field("AutoConfig").Flag("Enabled");

    public bool VerifiesOutgoing { get; } = IsSet(root, "VerifyOutgoing");

    public bool VerifiesIncoming { get; } = IsSet(root, "VerifyIncoming") || IsSet(root, "VerifyIncomingRPC");

    public bool VerifiesHttpsClients { get; } = IsSet(root, "VerifyIncoming") || IsSet(root, "VerifyIncomingHTTPS");

    public bool VerifiesServerHostname { get; } = IsSet(root, "VerifyServerHostname");

    public bool HasAcls { get; } = IsSet(root, "ACLsEnabled");

    public bool DeniesByDefault { get; } = root.Field("DebugConfig").Text("ACLDefaultPolicy") == "deny";

    public bool HasPeering { get; } = IsSet(root, "PeeringEnabled");

    public bool ServesDns { get; } = root.Field("DebugConfig").Items("DNSAddrs").Any();

    /// <summary>The number of DNS responses from last results since the agent started; empty for none.</summary>
    public string StaleDnsResponses { get; } = GetStat(root, "dns", "stale_if_error_responses");

    /// <summary>The time since the latest DNS response from a last result.</summary>
    public string StaleDnsElapsed { get; } = GetStat(root, "dns", "stale_if_error_last");

    public GroupStats[] Groups { get; } =
    [
        .. root.Field("Stats").Members(DatacenterGroups.MembersStats).Select(group => new GroupStats(
            group.Name, GetList(root, DatacenterGroups.MembersStats, group.Name),
            GetList(root, DatacenterGroups.UnavailableStats, group.Name),
            GetList(root, DatacenterGroups.DeniedStats, group.Name))),
    ];

    private static bool IsSet(JsonElement root, string name) => root.Field("DebugConfig").Flag(name);

    private static string GetStat(JsonElement root, string group, string name) => root.Field("Stats").Field(group).Text(name);

    private static string[] GetSettings(JsonElement root, string name) => GetList(root, "configuration", name);

    private static string[] GetList(JsonElement root, string group, string name) =>
        GetStat(root, group, name).Split(", ", StringSplitOptions.RemoveEmptyEntries);
}
