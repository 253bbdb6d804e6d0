using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>
/// Renews client certificates on a server. A client needs both its current key and <c>node:write</c> on its node, so deleting its token
/// ends its renewals. Thread safe.
/// </summary>
internal sealed class ClientCertificateService(CredentialStore store, IMembership lan, TimeProvider time, ILogger logger)
{
    public void AddTo(MethodTable methods) => methods
        .Serve(RenewalMethods.History, _ => new(RpcResult<string>.Ok(store.Current.History!.ToPem())))
        .Serve(RenewalMethods.Renew, (request, caller) => new(Renew(request, caller)));

    private RpcResult<string> Renew(RenewalRequest request, ResolvedToken caller)
    {
        // With down_policy = "allow", a deleted token would pass while the primary datacenter is unreachable.
        if (caller.IsFromDownPolicy) return RpcResult<string>.Fail(RenewalMethods.Denied);
        if (request.Certificate.Length > ClientRenewalRules.MaxChainLength)
            return RpcResult<string>.Fail("the current certificate is too large");
        try
        {
            string chain = Certify(request);
            RenewalLog.ClientRenewed(logger, request.Node, caller.AccessorId);
            return RpcResult<string>.Ok(chain);
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }

    private string Certify(RenewalRequest request)
    {
        (AgentConfig config, Issuer issuer) = (store.Config, store.Current.Issuer!);
        var rules = new ClientRenewalRules(
            issuer.History, config.Node.Datacenter, config.Dns.Domain.TrimEnd('.'), ServerTags.ListAddresses(lan.Members));
        (CertificateNaming naming, PublicKey key) =
            rules.Approve(request.Node, CertificateChains.Parse(request.Certificate, "the request"), request.NewKey, request.Proof);
        return issuer.Certify(naming, key, time.GetUtcNow(), config.AutoRenew!.Lifetime);
    }
}
