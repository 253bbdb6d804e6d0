using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>The sizes of a hash ring that Envoy and gRPC clients accept: within their limit, and the minimum at most the maximum.</summary>
internal readonly record struct RingSizes(ulong Minimum, ulong Maximum)
{
    public const ulong DefaultMinimum = 1024;
    public const ulong Limit = 8 * 1024 * 1024;

    /// <summary>Applies the defaults to sizes of zero, and lowers the sizes that would be rejected.</summary>
    public static RingSizes Create(RingHashConfig ring)
    {
        ulong maximum = ring.MaximumRingSize is > 0 and < Limit ? ring.MaximumRingSize : Limit;
        return new(Math.Min(ring.MinimumRingSize > 0 ? ring.MinimumRingSize : DefaultMinimum, maximum), maximum);
    }
}
