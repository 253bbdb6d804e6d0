using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>The <c>AutoEncrypt</c> RPC endpoint, through which a client agent gets its first certificate. Thread safe.</summary>
/// <param name="services">Signs certificates and reads the roots, forwarding to the leader if needed.</param>
/// <param name="tls">Supplies the CA certificates that verify the servers.</param>
internal sealed class AutoEncryptService(AgentConfig config, RpcServices services, TlsSource tls)
{
    private const string NotAllowed = "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint";

    public async ValueTask<RpcResult<SignedResponse>> SignAsync(CASignRequest request)
    {
        if (!config.AutoEncrypt.AllowTls)
            return RpcResult<SignedResponse>.Fail(config.Connect.Enabled ? NotAllowed : PrimaryRouting.MeshDisabled);
        RpcResult<IssuedCert> signed = await services.CallAsync(ConnectCaMethods.Sign, request);
        if (signed.Error is { } unsigned) return RpcResult<SignedResponse>.Fail(unsigned);
        var query = new DcSpecificRequest { Datacenter = request.Datacenter };
        RpcResult<IndexedCARoots> roots = await services.CallAsync(ConnectCaMethods.Roots, query);
        if (roots.Error is { } unknown) return RpcResult<SignedResponse>.Fail(unknown);
        return new SignedResponse
        {
            IssuedCert = signed.Value,
            ConnectCaRoots = roots.Value,
            ManualCaRoots = tls.LocalCaCertificates,
            VerifyServerHostname = tls.Settings.VerifyServerHostname,
        };
    }
}
