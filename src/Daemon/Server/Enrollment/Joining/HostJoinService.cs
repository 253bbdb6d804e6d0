using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>Admits the hosts that have a join token, on the leader. Thread safe.</summary>
internal sealed class HostJoinService(
    AclContext acl, LeaderCaller leader, IGossipPool lan, Func<Issuance> getIssuance, SharedDnsToken dnsToken, ILogger logger)
{
    private const int ConcurrentMax = 32;

    /// <summary>A join that waits saves two TLS handshakes. Without a leader, waiting joins must not accumulate.</summary>
    private static readonly TimeSpan s_queueTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The lifetime of a certificate without a host's name, which cannot be renewed.</summary>
    private static readonly TimeSpan s_namelessLifetime = TimeSpan.FromDays(1);

    /// <summary>Has an item for each join that is being handled or forwarded.</summary>
    private readonly Channel<bool> _running = Channel.CreateBounded<bool>(ConcurrentMax);

    private readonly ConcurrentDictionary<string, bool> _joiningNames = new(StringComparer.OrdinalIgnoreCase);

    private string Datacenter => acl.Server.Datacenter;

    private DateTimeOffset Now => acl.Server.Time.GetUtcNow();

    public async ValueTask<RpcResult<HostJoinReply>> JoinAsync(HostJoinRequest request)
    {
        using var timeout = new CancellationTokenSource(s_queueTimeout, acl.Server.Time);
        Task queued = _running.Writer.WriteAsync(true, timeout.Token).AsTask();
        await queued.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (queued.IsCanceled) return Fail("the server is busy with other joins");
        try
        {
            return await leader.CallInsecureAsync(RenewalMethods.Join, request, HandleAsync);
        }
        finally
        {
            _running.Reader.TryRead(out _);
        }
    }

    private static RpcResult<HostJoinReply> Fail(string error) => RpcResult<HostJoinReply>.Fail(error);

    private static string? Validate(HostJoinRequest request) =>
        !IPAddress.TryParse(request.Address, out _) ? "the host's address is not an IP address"
        : request.NewSecret.Length == 0 ? "the request has no new secret" : JoinTokenRules.CheckNodeName(request.Node);

    private async ValueTask<RpcResult<HostJoinReply>> HandleAsync(HostJoinRequest request)
    {
        if (!acl.Routing.IsEnabled) return Fail("the servers have ACLs disabled, so they accept no join tokens");
        if (request.Certificate.Length > ClientRenewalRules.MaxChainLength) return Fail("the current certificate is too large");
        try
        {
            if (request.Node.Length == 0) return CertifyNameless(request);
            if (Validate(request) is { } invalid) return Fail(invalid);

            // A host token does not suffice for a server: it would outlive the CA rotation that follows a leak of the server's files.
            CaHistory history = getIssuance().Issuer.History;
            if (request.IsServer && Prove(request, RoleNames.GetServer(Datacenter), history.Apply(history.Cas)) is null)
                return Fail($"{AccessErrors.PermissionDenied}: the server token is from before a CA rotation; deploy the current one");
            if (!request.IsServer && (FindHostToken(request) ?? FindJoinToken(request)) is null)
                return Fail(RenewalMethods.UnknownJoinToken);
            return await AdmitAloneAsync(request);
        }
        catch (CertificateException ex)
        {
            return Fail(ex.Message);
        }
    }

    private RpcResult<HostJoinReply> CertifyNameless(HostJoinRequest request)
    {
        if (FindJoinToken(request) is null) return Fail(RenewalMethods.UnknownJoinToken);
        string role = RoleNames.GetClient(Datacenter);
        var naming = CertificateNaming.Create(role, [role], [], [CertificateNaming.ClientUse]);
        PublicKey key = ClientRenewalRules.ReadKey(request.NewKey);
        return new HostJoinReply { Certificate = getIssuance().Issuer.Certify(naming, key, Now, s_namelessLifetime) };
    }

    /// <summary>Decides one join per name at a time.</summary>
    private async ValueTask<RpcResult<HostJoinReply>> AdmitAloneAsync(HostJoinRequest request)
    {
        if (!_joiningNames.TryAdd(request.Node, true)) return Fail("another join with this name is in flight");
        try
        {
            return await AdmitAsync(request);
        }
        finally
        {
            _joiningNames.TryRemove(request.Node, out _);
        }
    }

    private async ValueTask<RpcResult<HostJoinReply>> AdmitAsync(HostJoinRequest request)
    {
        if (dnsToken.Find(watches: null) is not { } dns) return Fail(SharedDnsToken.Missing);
        if (lan.Keyring is not { IsEmpty: false } keyring) return Fail("the servers have no gossip key, so they accept no join tokens");
        PublicKey? key = request.IsServer ? null : ClientRenewalRules.ReadKey(request.NewKey);
        RpcResult<AclToken> host = request.IsServer ? await AdmitServerAsync(request) : await AdmitClientAsync(request);
        if ((host.Error ?? await DeleteOtherTokensAsync(request.Node, host.Value)) is { } error) return Fail(error);
        (Issuer issuer, TimeSpan lifetime) = getIssuance();
        CertificateNaming naming =
            JoinCertificates.CreateNaming(RoleNames.GetClient(Datacenter), request.Node, IPAddress.Parse(request.Address), moreNames: []);
        return new HostJoinReply
        {
            Certificate = key is null ? "" : issuer.Certify(naming, key, Now, lifetime),
            UsesNewSecret = host.Value.SecretId == request.NewSecret,
            DnsSecret = dns.SecretId,
            GossipKeys = [.. keyring.Keys.Select(static each => each.ToBase64())],
            PrimaryDatacenter = acl.Routing.Primary,
            ApiVersion = acl.Server.Config.ApiVersion.Name,
        };
    }

    private async ValueTask<RpcResult<AclToken>> AdmitServerAsync(HostJoinRequest request) =>
        FindHostToken(request) is { } own ? own : await CreateAsync(request, JoinTokenRules.ServerAdmitter);

    private async ValueTask<RpcResult<AclToken>> AdmitClientAsync(HostJoinRequest request)
    {
        var servers = new ServerIdentities(RoleNames.Domain, ServerTags.ListAddresses(lan.Members));
        if (servers.IsServerAddress(IPAddress.Parse(request.Address))) return DenyName("a server has this host's address");
        var use = NameUse.Find(request.Node, Datacenter, acl.State, lan.Members);
        if (FindHostToken(request) is { } own && !use.IsServer) return own;
        if (FindJoinToken(request) is not { } admitter) return RpcResult<AclToken>.Fail(RenewalMethods.UnknownJoinToken);
        DateTimeOffset? certifiedAt = Prove(request, RoleNames.GetClient(Datacenter), getIssuance().Issuer.History.Cas);
        if (use.FindObstacle(certifiedAt, Now) is { } obstacle) return DenyName(obstacle);

        // The new host must not inherit the services and sessions of the earlier one.
        if (use.IsRegistered && !use.IsHeldBy(certifiedAt) && await DeregisterAsync(request.Node) is { } error)
            return RpcResult<AclToken>.Fail(error);
        RpcResult<AclToken> created = await CreateAsync(request, admitter.AccessorId);
        if (created.Error is not null || FindJoinToken(request) is not null) return created;

        // The join token was deleted meanwhile, and "join-token delete -hosts" may have missed this host.
        return RpcResult<AclToken>.Fail(await DeleteAsync([created.Value]) ?? RenewalMethods.UnknownJoinToken);

        RpcResult<AclToken> DenyName(string reason) =>
            RpcResult<AclToken>.Fail($"{AccessErrors.PermissionDenied}: cannot join as {request.Node}: {reason}");
    }

    private static DateTimeOffset? Prove(HostJoinRequest request, string role, IReadOnlyList<X509Certificate2> cas) =>
        JoinCertificates.VerifyProof(request.Certificate, request.Proof ?? [], request.NewSecret, role, request.Node, cas);

    private AclToken? FindJoinToken(HostJoinRequest request) =>
        FindToken(request.JoinSecret) is { } token && JoinTokenRules.IsJoinToken(token) ? token : null;

    /// <summary>A node identity is case sensitive, so a host whose name has changed its case needs a new token.</summary>
    private AclToken? FindHostToken(HostJoinRequest request) => new[] { request.HostSecret, request.NewSecret }.Select(FindToken)
        .FirstOrDefault(token => token is not null && JoinTokenRules.ReadHostToken(token)?.Node == request.Node);

    private AclToken? FindToken(string secret) =>
        secret.Length > 0 && acl.State.AclTokenBySecret(secret, null).Value is { } token && !token.HasExpired(acl.Now) ? token : null;

    private async ValueTask<RpcResult<AclToken>> CreateAsync(HostJoinRequest request, string admitter)
    {
        RpcResult<AclToken> created = await new TokenWriter(acl)
            .WriteForNodeAsync(request.Node, JoinTokenRules.DescribeHostToken(request.Node, admitter), request.NewSecret);
        if (created.Error is null) HostJoinLog.Admitted(logger, request.Node, request.Address, admitter);
        return created;
    }

    private ValueTask<string?> DeleteOtherTokensAsync(string node, AclToken own) =>
        DeleteAsync(acl.State.FindAclTokens(token => token.AccessorId != own.AccessorId && JoinTokenRules.IsHostTokenOf(token, node)));

    private ValueTask<string?> DeleteAsync(List<AclToken> tokens) =>
        tokens.Count == 0 ? default : acl.ApplyAsync(new AclTokenDeleteRequest(tokens.ConvertAll(static token => token.AccessorId)));

    private async ValueTask<string?> DeregisterAsync(string node)
    {
        var request = new DeregisterRequest { Datacenter = Datacenter, Node = node };
        using WriteOrder.Turn turn = await acl.Commands.WaitForTurnAsync(request);
        return await acl.ApplyAsync(request);
    }
}
