namespace Consul.Fast.Daemon.Rpc;

/// <summary>The limits that servers enforce on keys.</summary>
internal static class KvLimits
{
    /// <summary>The maximum key length in bytes. Applies only to new keys, so that keys stored by Consul remain usable.</summary>
    public const int MaxKeyLength = 16 * 1024;

    public static readonly string KeyTooLong = $"Key is too long: the limit is {MaxKeyLength} bytes";

    public static bool IsKeyTooLong(string error) => error.EndsWith(KeyTooLong, StringComparison.Ordinal);
}
