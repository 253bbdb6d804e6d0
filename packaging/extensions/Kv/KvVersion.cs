using System.Text.Json.Serialization;

namespace Consul.Fast.Extensions;

/// <summary>A value that a key had, or its deletion.</summary>
public sealed record KvVersion
{
    /// <summary>The index of the write, for <see cref="ConsulKvClient.RollbackAsync"/>.</summary>
    public required ulong Index { get; init; }

    /// <summary>Whether the write deleted the key.</summary>
    public bool Deleted { get; init; }

    /// <summary>The value; empty for a deletion.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The number that the writer stored with the key.</summary>
    public ulong Flags { get; init; }

    /// <summary>The TTL that the key was written with; null if it had none.</summary>
    [JsonPropertyName("TTL")]
    public TimeSpan? Ttl { get; init; }

    /// <summary>The time of the write; null if the write is older than the retained history.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The token that made the write; null unless the caller has <c>acl:read</c> or uses that token.</summary>
    [JsonPropertyName("AccessorID")]
    public string? AccessorId { get; init; }
}
