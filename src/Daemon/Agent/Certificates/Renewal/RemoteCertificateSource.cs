using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>
/// A client renews its certificate at a server that announces an issuer in gossip. It connects without a client certificate, because that
/// certificate may have expired. Used by one loop at a time.
/// </summary>
internal sealed class RemoteCertificateSource(
    AgentConfig config, IMembership lan, TlsSource tls, Func<string> token, INetwork network, TimerWheel timers, ILogger logger)
    : ICertificateSource
{
    private const double RenewalsPerSecond = 100;

    private IReadOnlyList<Member>? _scanned;
    private (ServerTags Server, IssuerTag Issuer)[] _issuers = [];

    /// <summary>Retains the last announced lifetime while no server is alive.</summary>
    public TimeSpan Lifetime { get; private set; } = config.AutoRenew!.Lifetime;

    public int NewestVersion => GetIssuers().Select(static found => found.Issuer.Version).DefaultIfEmpty().Max();

    public TimeSpan Spread => TimeSpan.FromSeconds(lan.Members.Count / RenewalsPerSecond);

    /// <summary>Does not verify the server, whose CA may be unknown so far. The history's signatures authenticate it.</summary>
    public async Task<CaHistory?> FetchHistoryAsync(ActiveCredentials current, CancellationToken cancellation)
    {
        if (FindServers(version => version > current.Version) is not { Length: > 0 } servers) return null;
        return await CallAsync(servers, TlsSource.None, RenewalMethods.History, new CaHistoryRequest(current.Version), Read, cancellation);

        CaHistory Read(string pem)
        {
            var history = CaHistory.Parse(pem, "the reply");
            return history.Contains(current.NewestCa) ? history
                : throw new CertificateException("the server has an unrelated CA; copy this host's files again");
        }
    }

    public async Task<string> RenewAsync(ActiveCredentials current, SigningKey key, CancellationToken cancellation)
    {
        ServerTags[] servers = FindServers(version => CaHistory.CountCas(version) == CaHistory.CountCas(current.Version));
        if (servers.Length == 0) throw new CertificateException("no alive server has auto_renew enabled with the newest CA");
        using SigningKey currentKey = SigningKey.Read(current.Key);
        byte[] newKey = key.PublicKey.ExportSubjectPublicKeyInfo();
        var request = new RenewalRequest(
            config.Node.Name, token(), CertificateChains.ToPem(current.Chain), newKey, ClientRenewalRules.CreateProof(currentKey, newKey));
        return await CallAsync(servers, tls, RenewalMethods.Renew, request, static chain => chain, cancellation);
    }

    /// <summary>Returns the alive servers with a matching history version, in random order.</summary>
    private ServerTags[] FindServers(Func<int, bool> matches) =>
        [.. GetIssuers().Where(found => matches(found.Issuer.Version)).Select(static found => found.Server).Shuffle()];

    private (ServerTags Server, IssuerTag Issuer)[] GetIssuers()
    {
        IReadOnlyList<Member> members = lan.Members.Servers;
        if (ReferenceEquals(members, _scanned)) return _issuers;
        (_scanned, _issuers) = (members, [.. FindIssuers(members)]);
        if (_issuers.Length > 0) Lifetime = _issuers.Min(static found => found.Issuer.Lifetime);
        return _issuers;
    }

    private static IEnumerable<(ServerTags, IssuerTag)> FindIssuers(IReadOnlyList<Member> members)
    {
        foreach (Member member in members)
        {
            if (member.Status != MemberStatus.Alive || !ServerTags.TryRead(member, out ServerTags server)) continue;
            if (IssuerTag.TryParse(member.Tag(IssuerTag.Key), out IssuerTag issuer)) yield return (server, issuer);
        }
    }

    /// <summary>Tries each server once, until one sends a reply that <paramref name="read"/> accepts.</summary>
    private async Task<T> CallAsync<TRequest, T>(
        ServerTags[] servers, TlsSource context, InsecureMethod<TRequest, string> method, TRequest request, Func<string, T> read,
        CancellationToken cancellation)
    {
        var dialer = new RpcDialer(ServerDialers.Create(config, context, network));
        await using var pool = new RpcPool(dialer, new RpcPoolSettings { Datacenter = config.Node.Datacenter }, timers, logger);
        SortedSet<string> errors = new(StringComparer.Ordinal);
        foreach (ServerTags server in servers)
        {
            RpcResult<string> reply = await InsecureMethods.CallAsync(pool, server.RpcAddress, method, request, timers.Time, cancellation);
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return reply.Error is { } error ? throw new CertificateException(error) : read(reply.Value);
            }
            catch (CertificateException ex)
            {
                errors.Add($"{server.Name}: {ex.Message}");
            }
        }

        throw new CertificateException(string.Join("; ", errors));
    }
}
