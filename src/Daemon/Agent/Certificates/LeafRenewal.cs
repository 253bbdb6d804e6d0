using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Decides when to renew a certificate: at a random point between 60 and 90 percent of its lifetime, so that a cluster's certificates are
/// not renewed together; within 30 seconds of a CA root rotation; and immediately if it is not valid yet, because a clock was ahead.
/// Deterministic: times and random values are passed as arguments.
/// </summary>
internal sealed class LeafRenewal
{
    private const double Earliest = 0.6;
    private const double Latest = 0.9;

    /// <summary>The jitter window for renewals after a root rotation, and for retries after rate limiting.</summary>
    private static readonly TimeSpan s_spread = TimeSpan.FromSeconds(30);

    private string _caId = "";
    private DateTimeOffset _renewAt;
    private DateTimeOffset? _rootChangedAt;
    private DateTimeOffset _retryAt;
    private DateTimeOffset _firstRejection;
    private int _rejections;
    private DateTimeOffset _checkedAt;

    /// <summary>The current certificate; null until the first is issued.</summary>
    public IssuedCert? Certificate { get; private set; }

    public DateTimeOffset FetchedAt { get; private set; }

    /// <summary>
    /// Returns whether a new certificate is of no use, because it starts even later than the current one, which is not valid yet. This
    /// host's clock is then behind, or the CA's clock is still ahead.
    /// </summary>
    public bool IsUseless(IssuedCert certificate, string authority, DateTimeOffset now) =>
        IsNotValidYet(now) && authority == _caId && !certificate.ValidAfter.IsBefore(Certificate!.ValidAfter);

    public bool IsNotValidYet(DateTimeOffset now) => Certificate?.ValidAfter.ToUtc() > now.UtcDateTime;

    /// <summary>Stores a new certificate.</summary>
    /// <param name="authority">The ID of the signing key.</param>
    /// <param name="chance">A random value between 0 and 1.</param>
    public void Accept(IssuedCert certificate, string authority, DateTimeOffset now, double chance)
    {
        Certificate = certificate;
        FetchedAt = now;
        DateTimeOffset from = new(certificate.ValidAfter.ToUtc());
        TimeSpan life = certificate.ValidBefore.ToUtc() - certificate.ValidAfter.ToUtc();
        _renewAt = from + (life * (Earliest + ((Latest - Earliest) * chance)));
        _caId = authority;
        _rootChangedAt = null;
        _retryAt = default;
        _rejections = 0;
    }

    /// <summary>Backs off after a certificate that <see cref="IsUseless"/>.</summary>
    public void Discard(DateTimeOffset now, double chance) => _retryAt = now + (s_spread * (1 + chance));

    /// <summary>
    /// Backs off after the servers rate-limited a request. Each consecutive rejection widens the retry window, measured from the first
    /// rejection.
    /// </summary>
    public void PutOff(DateTimeOffset now, double chance)
    {
        if (_rejections++ == 0) _firstRejection = now;
        _retryAt = _firstRejection + (s_spread * ((_rejections + 1) * chance));
    }

    /// <summary>Returns when the next certificate is due. A time at or before <c>now</c> means immediately.</summary>
    /// <param name="authority">The ID of the active signing key; empty if unknown.</param>
    /// <param name="atOnce">
    /// True for a non-blocking request, which renews immediately after a root rotation so that the caller need not poll.
    /// </param>
    public DateTimeOffset DueAt(string authority, DateTimeOffset now, double chance, bool atOnce)
    {
        if (Certificate is null) return now;
        // After the clock was set back, these times would be far in the future.
        if (_checkedAt - now > s_spread) (_rootChangedAt, _retryAt, _rejections) = (null, default, 0);
        _checkedAt = now;
        DateTimeOffset due = IsNotValidYet(now) ? now : _renewAt;
        if (authority.Length > 0 && authority != _caId)
        {
            _rootChangedAt ??= now + (s_spread * chance);
            due = atOnce ? now : due < _rootChangedAt ? due : _rootChangedAt.Value;
        }

        return due > _retryAt ? due : _retryAt;
    }
}
