using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Validates and completes the TTL of a KV write.</summary>
internal static class KvTtl
{
    /// <summary>Parses a TTL that a client sent with an operation.</summary>
    /// <returns>The error, or null.</returns>
    public static string? Parse(string op, string text, out KvExpiry? expiry)
    {
        expiry = GoDuration.TryParse(text, out long ttlNs, out _) ? new KvExpiry(ttlNs) : null;
        return expiry is null ? $"Invalid TTL {GoText.Quote(text)}: must be a duration with a unit, such as 30s" : Check(op, expiry);
    }

    /// <returns>The error, or null.</returns>
    public static string? Check(string op, KvExpiry expiry)
    {
        if (op is not (KvsOp.Set or KvsOp.Cas or KvsOp.Lock or KvsOp.Unlock))
            return $"Invalid TTL: the operation {GoText.Quote(op)} does not write a value";
        return expiry.TtlNs is >= KvExpiry.MinTtlNs and <= KvExpiry.MaxTtlNs ? null
            : $"Invalid TTL \"{GoDuration.Format(expiry.TtlNs)}\": must be between {GoDuration.Format(KvExpiry.MinTtlNs)} and "
                + GoDuration.Format(KvExpiry.MaxTtlNs);
    }

    /// <summary>Returns an entry that has a TTL with the expiry time that reads will show.</summary>
    public static DirEntry Stamp(DirEntry entry, TimeProvider time)
    {
        long ttlNs = entry.Expiry!.TtlNs;
        return entry.With(new KvExpiry(ttlNs, time.GetUtcNow().ToUnixTimeMilliseconds() + (ttlNs / GoDuration.Millisecond)));
    }
}
