using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// When a certificate is replaced: at some time after 60 and before 90 percent of its life, spread so that the certificates of a
/// cluster do not end together; and within half a minute after the mesh got another root. Pure: moments and chances are arguments.
/// </summary>
internal sealed class LeafLife
{
    private const double Earliest = 0.6;
    private const double Latest = 0.9;

    /// <summary>Renewals after a change of the root are spread over so long, and so are attempts that the servers put off.</summary>
    private static readonly TimeSpan s_spread = TimeSpan.FromSeconds(30);

    private string _authority = "";
    private DateTimeOffset _renewAt;
    private DateTimeOffset? _rootChangedAt;
    private DateTimeOffset _retryAt;
    private DateTimeOffset _firstRefusal;
    private int _refusals;

    /// <summary>The present certificate; null before the first.</summary>
    public IssuedCert? Certificate { get; private set; }

    public DateTimeOffset FetchedAt { get; private set; }

    /// <summary>Takes a new certificate.</summary>
    /// <param name="authority">The id of the key that signed it.</param>
    /// <param name="chance">From 0 to 1, at random.</param>
    public void Accept(IssuedCert certificate, string authority, DateTimeOffset now, double chance)
    {
        Certificate = certificate;
        FetchedAt = now;
        DateTimeOffset from = new(certificate.ValidAfter.ToUtc());
        TimeSpan life = certificate.ValidBefore.ToUtc() - certificate.ValidAfter.ToUtc();
        _renewAt = from + (life * (Earliest + ((Latest - Earliest) * chance)));
        _authority = authority;
        _rootChangedAt = null;
        _retryAt = default;
        _refusals = 0;
    }

    /// <summary>The servers have too much to do: each refusal in a row moves the next attempt further away from the first one.</summary>
    public void PutOff(DateTimeOffset now, double chance)
    {
        if (_refusals++ == 0) _firstRefusal = now;
        _retryAt = _firstRefusal + (s_spread * ((_refusals + 1) * chance));
    }

    /// <summary>When the next certificate is due; not later than now when it is.</summary>
    /// <param name="authority">The id of the key that signs now; empty while it is unknown.</param>
    /// <param name="atOnce">Somebody asks who would have to come again otherwise.</param>
    public DateTimeOffset DueAt(string authority, DateTimeOffset now, double chance, bool atOnce)
    {
        if (Certificate is null) return now;
        DateTimeOffset due = _renewAt;
        if (authority.Length > 0 && authority != _authority)
        {
            _rootChangedAt ??= now + (s_spread * chance);
            due = atOnce ? now : due < _rootChangedAt ? due : _rootChangedAt.Value;
        }

        return due > _retryAt ? due : _retryAt;
    }
}
