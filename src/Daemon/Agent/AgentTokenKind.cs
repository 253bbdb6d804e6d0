using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Agent;

/// <summary>One of the agent's configured token types.</summary>
/// <param name="Name">The name in the API and in the token file.</param>
/// <param name="OldName">A legacy name that the API also accepts.</param>
/// <param name="LaterName">The name used by later Consul versions in the API and the token file; empty if unchanged.</param>
/// <param name="DecidesSync">Whether a change to the token triggers a full sync with the catalog.</param>
internal sealed record AgentTokenKind(
    string Name, string OldName, Func<AclTokens, string> Get, Func<AclTokens, string, AclTokens> With, bool DecidesSync = false,
    string LaterName = "")
{
    public static readonly AgentTokenKind Agent =
        new("agent", "acl_agent_token", static t => t.Agent, static (t, text) => t with { Agent = text }, DecidesSync: true);

    public static readonly AgentTokenKind Dns = new("dns", "", static t => t.Dns, static (t, text) => t with { Dns = text });

    /// <summary>All token types that can be changed at runtime, in token file order.</summary>
    public static readonly IReadOnlyList<AgentTokenKind> All =
    [
        new("replication", "acl_replication_token", static t => t.Replication, static (t, text) => t with { Replication = text }),
        new("agent_master", "acl_agent_master_token", static t => t.AgentMaster, static (t, text) => t with { AgentMaster = text },
            LaterName: "agent_recovery"),
        new("default", "acl_token", static t => t.Default, static (t, text) => t with { Default = text }, DecidesSync: true),
        Agent,
        new("config_file_service_registration", "", static t => t.FileRegistration, static (t, text) => t with { FileRegistration = text },
            DecidesSync: true),
        Dns,
    ];

    public static AgentTokenKind? Find(string name) => name.Length == 0 ? null
        : All.FirstOrDefault(kind => kind.Name == name || kind.OldName == name || kind.LaterName == name);
}
