namespace Consul.Fast.Extensions;

/// <summary>The condition and the retry protection of a write.</summary>
public record KvWriteOptions
{
    /// <summary>
    /// Writes only if the key has this <see cref="KvEntry.ModifyIndex"/>. With 0, a put succeeds only if the key does not exist.
    /// </summary>
    public ulong? Cas { get; init; }

    /// <summary>
    /// Identifies the write in printable ASCII, such as a UUID. Repeating the same write with the same idempotency key and token returns
    /// the first result, and changes nothing. The client therefore retries such a write until <see cref="ConsulAgentOptions.Timeout"/>.
    /// </summary>
    public string? IdempotencyKey { get; init; }
}

/// <summary>The options of <see cref="ConsulKvClient.PutAsync"/>.</summary>
public sealed record KvPutOptions : KvWriteOptions
{
    /// <summary>Deletes the key after this time, unless it is written again or refreshed. Null makes the key permanent.</summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>A number to store with the key.</summary>
    public ulong Flags { get; init; }
}
