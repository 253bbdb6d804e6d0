using System.Net;

namespace Consul.Fast.Gossip.Membership;

/// <summary>A member of a gossip pool. Immutable.</summary>
/// <param name="Name">Node name, unique in the pool.</param>
/// <param name="Address">Gossip address.</param>
/// <param name="Port">Gossip port.</param>
/// <param name="Tags">The member's tags, sorted by key in byte order.</param>
/// <param name="Status">The member's status in the pool.</param>
public sealed record Member(
    string Name,
    IPAddress Address,
    int Port,
    IReadOnlyList<KeyValuePair<string, string>> Tags,
    MemberStatus Status)
{
    /// <summary>The memberlist protocol versions that the member supports and uses.</summary>
    public ProtocolVersions Protocol { get; init; } = ProtocolVersions.Membership;

    /// <summary>The Serf (delegate) protocol versions that the member supports and uses.</summary>
    public ProtocolVersions Delegate { get; init; } = ProtocolVersions.Events;

    /// <summary>Whether the member announces the role of a Consul server.</summary>
    public bool IsServer => Tag("role") == "consul";

    /// <summary>Returns the value of a tag, or an empty string if the member has no such tag.</summary>
    public string Tag(string name)
    {
        // An enumerator would be allocated for every lookup.
        for (int i = 0; i < Tags.Count; i++)
        {
            if (Tags[i].Key == name) return Tags[i].Value;
        }

        return "";
    }
}

/// <summary>Serf member status. The numeric values appear on the wire and in the API.</summary>
public enum MemberStatus
{
    None = 0,
    Alive = 1,
    Leaving = 2,
    Left = 3,
    Failed = 4,
}

public readonly record struct ProtocolVersions(byte Min, byte Max, byte Current)
{
    public static readonly ProtocolVersions Membership = new(1, 5, 2);
    public static readonly ProtocolVersions Events = new(2, 5, 4);
}
