namespace Consul.Fast.Daemon.Acl;

/// <summary>What rules speak of. The name that is asked for stands behind each.</summary>
internal enum AccessResource
{
    /// <summary>Tokens, policies, roles, auth methods, binding rules. No name.</summary>
    Acl,

    /// <summary>The agent's own endpoints: its node name.</summary>
    Agent,

    /// <summary>User events: the event's name.</summary>
    Event,

    /// <summary>The key. Ask with its bytes where there are some.</summary>
    Key,

    /// <summary>The keys of the gossip pools. No name.</summary>
    Keyring,

    /// <summary>Mesh-wide and gateway config entries. No name; follows <see cref="Operator"/> unless it is denied.</summary>
    Mesh,

    /// <summary>The node's name.</summary>
    Node,

    /// <summary>Raft, the autopilot, the certificate authority. No name.</summary>
    Operator,

    /// <summary>Prepared queries: the query's name.</summary>
    Query,

    /// <summary>The service's name, never its id.</summary>
    Service,

    /// <summary>Intentions: the name of a service, or <c>*</c> for all of them.</summary>
    Intention,

    /// <summary>The name of the session's node.</summary>
    Session,

    /// <summary>Archives of the whole state. No name; to read is to write.</summary>
    Snapshot,
}
