namespace Consul.Fast.Daemon.Acl;

/// <summary>The resource types in ACL rules. Each member documents the name to check permissions against.</summary>
internal enum AccessResource
{
    /// <summary>Tokens, policies, roles, auth methods and binding rules. Has no name.</summary>
    Acl,

    /// <summary>The agent's local endpoints, by node name.</summary>
    Agent,

    /// <summary>User events, by event name.</summary>
    Event,

    /// <summary>KV entries, by key. Prefer the byte overloads when the key is available as bytes.</summary>
    Key,

    /// <summary>The gossip encryption keys. Has no name.</summary>
    Keyring,

    /// <summary>Mesh-wide and gateway config entries. Has no name; follows <see cref="Operator"/> if there is no rule for it.</summary>
    Mesh,

    /// <summary>Nodes, by node name.</summary>
    Node,

    /// <summary>Raft, Autopilot and the CA. Has no name.</summary>
    Operator,

    /// <summary>Cluster peering. Has no name; follows <see cref="Operator"/> if there is no rule for it.</summary>
    Peering,

    /// <summary>Prepared queries, by query name.</summary>
    Query,

    /// <summary>Services, by service name, never by ID.</summary>
    Service,

    /// <summary>Intentions, by service name, or <c>*</c> for all services.</summary>
    Intention,

    /// <summary>Sessions, by the name of the session's node.</summary>
    Session,

    /// <summary>Snapshots of the cluster state. Has no name; reading requires the same permission as writing.</summary>
    Snapshot,
}
