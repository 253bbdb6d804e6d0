using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

/// <param name="Cas">The CAs that the cluster currently trusts.</param>
/// <param name="Key">The private key of the reply's certificate, in PEM.</param>
internal sealed record HostJoinResult(HostJoinReply Reply, X509Certificate2[] Cas, string Key);

/// <summary>
/// Sends a join request. It first fetches the CA history from the unverified server, because a client token has only the hash of a CA, and
/// a host may have missed a rotation. Secrets go only to a server that this history verifies.
/// </summary>
/// <param name="current">The credentials of a host that has some. Its CA then decides the cluster, instead of the token's.</param>
internal sealed class HostJoinClient(
    JoinToken token, ActiveCredentials? current, Func<TlsSource, TcpDialer> createDialer, TimeProvider time)
{
    private const string ForeignToken = "the join token belongs to another cluster";

    /// <summary>Returns the settings for connecting to verified servers without files.</summary>
    public static TlsSettings CreateTlsSettings(X509Certificate2[] cas, string certificate, string key) => new()
    {
        VerifyServerHostname = true,
        AutoConfigCertificates = new(certificate, key, [CertificateChains.ToPem(cas)], MeshCaCertificates: []),
    };

    /// <summary>Tries each server once, until one accepts the request.</summary>
    /// <param name="request">Without the token's secret, a key and a proof, which this method adds.</param>
    /// <exception cref="CertificateException">No server has accepted the request. The message has their distinct reasons.</exception>
    public async Task<HostJoinResult> JoinAsync(IEnumerable<IPEndPoint> servers, HostJoinRequest request, CancellationToken cancellation)
    {
        using var key = SigningKey.Create();
        request = request with { NewKey = key.PublicKey.ExportSubjectPublicKeyInfo() };
        if (current is not null)
        {
            using var currentKey = SigningKey.Read(current.Key);
            byte[] proof = JoinCertificates.CreateProof(currentKey, request.NewSecret);
            request = request with { Certificate = CertificateChains.ToPem(current.Chain), Proof = proof };
        }

        List<(IPEndPoint Server, string Error)> failures = [];
        foreach (IPEndPoint server in servers.Distinct())
        {
            try
            {
                return await JoinAsync(server, request, key, cancellation);
            }
            catch (CertificateException ex)
            {
                failures.Add((server, ex.Message));
            }
        }

        throw new CertificateException(failures.Count == 0 ? "no server was found; check retry_join" : string.Join("; ",
            failures.OrderBy(static each => each.Server.ToString(), StringComparer.Ordinal).DistinctBy(static each => each.Error)
                .Select(static each => $"{each.Server}: {each.Error}")));
    }

    private async Task<HostJoinResult> JoinAsync(IPEndPoint server, HostJoinRequest request, SigningKey key, CancellationToken cancellation)
    {
        var versionRequest = new CaHistoryRequest(current?.Version ?? 0);
        RpcResult<string> fetched = await CallAsync(server, TlsSource.None, RenewalMethods.History, versionRequest, cancellation);
        if (fetched.Error is not null) throw new CertificateException(Explain(fetched.Error));
        var history = CaHistory.Parse(fetched.Value, "the reply");
        X509Certificate2? pinned = history.Cas.FirstOrDefault(ca => JoinCertificates.HashCa(ca) == token.CaHash);
        if (current is not null && !history.Contains(current.NewestCa))
        {
            throw new CertificateException(
                $"the {(token.IsForServer ? "join token" : "data directory")} belongs to another cluster, or this server has an old CA");
        }

        X509Certificate2[] cas = history.Apply(current?.Trusted ?? [pinned ?? throw new CertificateException(ForeignToken)]);

        // A joined host may have been given the token of another cluster, whose secret this cluster must not learn.
        request = request with { JoinSecret = pinned is null ? "" : token.JoinSecret };
        RpcResult<HostJoinReply> result = await CallAsync(server, CreateVerifier(cas), RenewalMethods.Join, request, cancellation);
        if (result.Error is { } error && !RenewalMethods.IsUnknownJoinToken(error)) throw new CertificateException(Explain(error));
        if (result.Error is not null) throw new CertificateException(pinned is null ? ForeignToken : ExplainUnknownToken());
        if (request.IsServer) return new HostJoinResult(result.Value, cas, Key: "");
        X509Certificate2[] chain = CertificateChains.Parse(result.Value.Certificate, "the reply");
        return key.BelongsTo(chain[0]) && CertificateChains.FindCa(chain, cas) is not null
            ? new HostJoinResult(result.Value, cas, key.Export())
            : throw new CertificateException("the new certificate is not for the requested key, or not from a trusted CA");
    }

    private static string Explain(string error) => RpcErrors.IsUnknownMethod(error)
        ? "join tokens need a cluster from 'consul-fast init' whose servers run 0.7.0 or later" : RpcErrors.GetCause(error).ToString();

    private string ExplainUnknownToken()
    {
        var expiry = DateTimeOffset.FromUnixTimeSeconds(token.Expiry);
        string cause = token.Expiry > 0 && expiry <= time.GetUtcNow()
            ? $"expired at {expiry:u}" : "has been revoked, or is newer than a restored snapshot";
        return $"the join token {cause}; create another with 'consul-fast join-token create'";
    }

    private TlsSource CreateVerifier(X509Certificate2[] cas) =>
        TlsSource.TryLoad(CreateTlsSettings(cas, certificate: "", key: ""), NullLogger.Instance, out string? error, time)
        ?? throw new CertificateException(error!);

    private async Task<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        IPEndPoint server, TlsSource tls, InsecureMethod<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
    {
        using var timers = new TimerWheel(time);
        var settings = new RpcPoolSettings { Datacenter = token.Datacenter };
        await using var pool = new RpcPool(new RpcDialer(createDialer(tls)), settings, timers, NullLogger.Instance);
        var address = new RpcServerAddress(token.Datacenter, "", server, ProtocolVersion: 2);
        RpcResult<TReply> result = await InsecureMethods.CallAsync(pool, address, method, request, time, cancellation);
        cancellation.ThrowIfCancellationRequested();
        return result;
    }
}
