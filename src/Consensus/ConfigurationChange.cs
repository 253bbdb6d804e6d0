namespace Consul.Fast.Consensus;

public enum ConfigurationChangeKind
{
    /// <summary>Adds a voter. An existing server is promoted to voter and its address is updated.</summary>
    AddVoter,

    /// <summary>Adds a non-voter. An existing server keeps its suffrage and its address is updated.</summary>
    AddNonVoter,

    /// <summary>Demotes a voter to non-voter.</summary>
    Demote,

    Remove,
}

/// <summary>A single change to the Raft configuration.</summary>
/// <param name="ServerId">The ID of the server to change.</param>
/// <param name="Address">The server's address (<c>ip:port</c>), when adding a server.</param>
/// <param name="PreviousIndex">If nonzero, the change is rejected unless the latest configuration has this index.</param>
public sealed record ConfigurationChange(ConfigurationChangeKind Kind, string ServerId, string Address = "", ulong PreviousIndex = 0);
