using System.Globalization;
using System.Net;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Dns.Recursion;

/// <summary>An upstream DNS server and its recent health. Thread safe.</summary>
/// <param name="text"><c>host:port</c>, as configured.</param>
internal sealed class Recursor(string text)
{
    /// <summary>How long an unresponsive recursor is tried only after all others.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(30);

    private volatile IPEndPoint? _address;
    private long _backoffUntil = long.MinValue;

    /// <summary>Returns whether this recursor failed recently, so that others should be tried first.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>, in milliseconds.</param>
    public bool IsBackingOff(long now) => now < Volatile.Read(ref _backoffUntil);

    /// <summary>Records a timeout or failure. Until the recursor responds again, only an occasional query probes it.</summary>
    public void NoteSilence(long now) => Volatile.Write(ref _backoffUntil, now + (long)Rest.TotalMilliseconds);

    public void RecordSuccess()
    {
        if (Volatile.Read(ref _backoffUntil) != long.MinValue) Volatile.Write(ref _backoffUntil, long.MinValue);
    }

    /// <summary>
    /// Returns true if the recursor is healthy, or for the one query that probes whether it has recovered. Other queries skip it to avoid
    /// the timeout.
    /// </summary>
    /// <param name="limit">The probe's timeout.</param>
    public bool TryProbe(long now, TimeSpan limit)
    {
        long until = Volatile.Read(ref _backoffUntil);
        return until == long.MinValue
            || Interlocked.CompareExchange(ref _backoffUntil, now + (long)limit.TotalMilliseconds, until) == until;
    }

    /// <summary>Returns the recursor's endpoint. A host name is resolved once and cached.</summary>
    /// <exception cref="IOException">The host name cannot be resolved.</exception>
    public async ValueTask<IPEndPoint> FindAsync(CancellationToken cancellation)
    {
        if (_address is { } known) return known;
        if (IPEndPoint.TryParse(text, out IPEndPoint? literal)) return _address = literal;
        int colon = text.LastIndexOf(':');
        NameLookupResult result = await NameResolver.Recursors.ResolveAsync(text[..colon], cancellation);
        if (result.Error is { } error) throw new IOException(error);
        return _address = new IPEndPoint(result.Addresses[0], int.Parse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture));
    }

    public override string ToString() => text;
}
