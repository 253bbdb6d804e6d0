using System.Globalization;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The limits that servers enforce on keys.</summary>
internal static class KvLimits
{
    /// <summary>The maximum key length in bytes. Applies only to new keys, so that keys stored by Consul remain usable.</summary>
    public const int MaxKeyLength = 16 * 1024;

    /// <summary>The flags with which Consul's clients mark the keys of a semaphore.</summary>
    public const ulong SemaphoreFlags = 0xe0f69a2baa414de0;

    public const string TombstoneHint = "Each deletion leaves a tombstone, which a full store frees within two minutes";

    private const string StoreFull = "KV store is full";

    /// <summary>A store of this fraction of its limit deserves a warning.</summary>
    private const double NearlyFull = 0.9;

    public static readonly string KeyTooLong = $"Key is too long: the limit is {MaxKeyLength} bytes";

    public static bool IsKeyTooLong(string error) => error.EndsWith(KeyTooLong, StringComparison.Ordinal);

    public static string DescribeFullStore(long limit) => $"{StoreFull}: the write would grow it beyond {FormatSize(limit)}; "
        + $"delete keys or history, give the servers more memory, or raise {LimitConfig.KvMaxStoreSizeKey}. {TombstoneHint}";

    public static string DescribeLargeDeletion(long limit) => $"{StoreFull}: the history would need more than {FormatSize(limit)} "
        + "to retain this delete; delete the history rule first, or delete smaller prefixes";

    /// <summary>Returns the warning for a store that is nearly full or above its limit, and null for any other.</summary>
    public static string? DescribeShortage(long size, long limit) => limit == 0 || size < limit * NearlyFull ? null
        : $"the KV store has {FormatSize(size)}, and writes that grow it beyond {FormatSize(limit)} are rejected; "
            + $"give the servers more memory, or raise {LimitConfig.KvMaxStoreSizeKey}";

    public static bool IsStoreFull(string error) => error.Contains(StoreFull, StringComparison.Ordinal);

    public static string FormatSize(long bytes) => bytes < 1 << 20
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.#} MiB");
}
