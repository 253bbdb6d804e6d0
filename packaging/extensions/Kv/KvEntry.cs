using System.Text.Json.Serialization;

namespace Consul.Fast.Extensions;

/// <summary>A key and its current value.</summary>
public sealed record KvEntry
{
    /// <summary>The full key.</summary>
    public required string Key { get; init; }

    /// <summary>The value, which may be empty.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The number that the writer stored with the key.</summary>
    public ulong Flags { get; init; }

    /// <summary>The index of the last change, for <see cref="KvWriteOptions.Cas"/>.</summary>
    public ulong ModifyIndex { get; init; }

    /// <summary>The TTL of the last write; null for a permanent key.</summary>
    [JsonPropertyName("TTL")]
    public TimeSpan? Ttl { get; init; }

    /// <summary>When the key is expected to expire, by the leader's clock; null for a permanent key.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}
