using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>
/// The <c>AutoConfig</c> RPC endpoint, through which the leader gives a client agent everything it needs to join the cluster. Thread safe.
/// </summary>
internal sealed class AutoConfigService(
    AgentConfig config, LeaderCaller leader, AclContext acl, ConnectCaService ca, IGossipPool lan, TlsSource tls)
{
    private static readonly TimeSpan s_roleTtl = KeyDefaults.Duration("acl.role_ttl");

    private readonly IntroTokens _intro = new(config.AutoConfig, acl.Server.Time);

    public ValueTask<RpcResult<AutoConfigResponse>> ConfigureAsync(AutoConfigRequest request) => leader.Route.IsOwn(request.Datacenter)
        ? leader.CallInsecureAsync(InsecureMethods.Configure, request, HandleAsync)
        : new(Fail($"invalid datacenter {GoText.Quote(request.Datacenter)} - agent auto configuration cannot target a remote datacenter"));

    /// <summary>Parses a CSR, which must identify this agent only.</summary>
    /// <exception cref="CertificateException">The CSR is malformed or has another identity.</exception>
    public static (SigningRequest Request, SpiffeAgent Id) ReadCsr(string pem, string datacenter, string node)
    {
        SigningRequest csr = SigningRequest.Read(pem);
        SpiffeId id = csr.ReadIdentity() ?? throw new CertificateException("CSR didn't include any URI SANs");
        if (id is not SpiffeAgent agent) throw new CertificateException("SPIFFE ID is not an Agent ID");
        if (agent.Datacenter != datacenter)
            throw new CertificateException($"SPIFFE ID in CSR from a different datacenter: {agent.Datacenter}, we are {datacenter}");
        return agent.Node == node ? (csr, agent) : throw new CertificateException(
            $"Spiffe ID agent name ({agent.Node}) of the certificate signing request is not for the correct node ({node})");
    }

    private async ValueTask<RpcResult<AutoConfigResponse>> HandleAsync(AutoConfigRequest request)
    {
        if (await _intro.AuthorizeAsync(request) is { } rejection) return Fail(rejection);
        if (request.Segment.Length > 0) return Fail("Network segments are not supported in this version of Consul");
        RpcResult<AutoConfigResponse> response = config.Connect.Enabled ? await CertifyAsync(request) : new AutoConfigResponse();
        if (response.Error is not null) return response;
        if (!config.Acl.Enabled) return response.Value with { Config = GetSettings(request.Node, tokens: null) };
        // Create the token last: a rejected client retries, and each attempt would leak a token.
        RpcResult<AclToken> token = await new TokenWriter(acl).WriteForNodeAsync(
            request.Node, InitialTokenRules.DescribeAutoConfigToken(request.Node));
        return token.Error is { } unwritten
            ? Fail($"Failed to generate an ACL token for node {GoText.Quote(request.Node)} - {unwritten}")
            : response.Value with { Config = GetSettings(request.Node, new AutoConfigTokens { Agent = token.Value.SecretId }) };
    }

    private async ValueTask<RpcResult<AutoConfigResponse>> CertifyAsync(AutoConfigRequest request)
    {
        IssuedCert? certificate = null;
        if (request.Csr.Length > 0)
        {
            try
            {
                (SigningRequest csr, SpiffeAgent id) = ReadCsr(request.Csr, config.Node.Datacenter, request.Node);
                RpcResult<IssuedCert> signed = await ca.SignAsync(csr, id);
                if (signed.Error is { } unsigned) return Fail("Failed to sign CSR: " + unsigned);
                certificate = signed.Value;
            }
            catch (CertificateException ex)
            {
                return Fail(ex.Message);
            }
        }

        QueryOutcome<IndexedCARoots> roots = ConnectCaService.GetRoots(acl.State, watches: null);
        return new AutoConfigResponse
        {
            Certificate = certificate,
            CaRoots = AutoConfigRoots.From(roots.Value, roots.Index),
            ExtraCaCertificates = tls.LocalCaCertificates,
        };
    }

    private AutoConfigValues GetSettings(string node, AutoConfigTokens? tokens) => new()
    {
        Datacenter = config.Node.Datacenter,
        PrimaryDatacenter = config.Node.PrimaryDatacenter,
        NodeName = node,
        Acl = GetAcl(config.Acl, tokens),
        Gossip = new AutoConfigGossip
        {
            RetryJoinLan = [.. lan.Members.Servers.Where(IsServer).Select(static one => new IPEndPoint(one.Address, one.Port).ToString())],
            Encryption = lan.Keyring?.Primary is not { } key ? null : new AutoConfigEncryption
            {
                Key = key.ToBase64(),
                VerifyIncoming = config.Gossip.EncryptVerifyIncoming,
                VerifyOutgoing = config.Gossip.EncryptVerifyOutgoing,
            },
        },
        Tls = new AutoConfigTls
        {
            VerifyOutgoing = tls.Settings.VerifyOutgoing,
            VerifyServerHostname = tls.Settings.VerifyServerHostname,
            CipherSuites = string.Join(',', tls.Settings.CipherSuites),
            MinVersion = tls.Settings.MinVersion,
            PreferServerCipherSuites = config.Tls.PreferServerCipherSuites,
        },
    };

    private static AutoConfigAcl GetAcl(AclConfig own, AutoConfigTokens? tokens) => new()
    {
        Enabled = own.Enabled,
        PolicyTtl = GoDuration.Format(own.PolicyTtl),
        RoleTtl = GoDuration.Format(own.RoleTtl == TimeSpan.Zero ? s_roleTtl : own.RoleTtl),
        TokenTtl = GoDuration.Format(own.TokenTtl),
        DownPolicy = own.DownPolicy,
        DefaultPolicy = own.DefaultPolicy,
        EnableKeyListPolicy = own.EnableKeyListPolicy,
        Tokens = tokens,
    };

    private static bool IsServer(Member member) => member.Status != MemberStatus.Left && ServerTags.TryRead(member, out _);

    private static RpcResult<AutoConfigResponse> Fail(string error) => RpcResult<AutoConfigResponse>.Fail(error);
}
