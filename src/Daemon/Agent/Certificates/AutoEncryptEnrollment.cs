using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Implements <c>auto_encrypt</c>: the agent uses its ACL token to request a certificate from its join addresses.</summary>
internal sealed class AutoEncryptEnrollment(AgentConfig config, Func<string> token, TimeProvider time, ILogger logger)
    : Enrollment("auto-encrypt", config.AutoEncrypt.DnsSan, config.AutoEncrypt.IpSan, config, time, logger)
{
    protected override string HostsKey => "retry_join";

    protected override IReadOnlyList<string> Hosts()
    {
        List<string> hosts = [];
        foreach (string text in Config.Join.StartLan.Concat(Config.Join.RetryLan))
        {
            if (text.Contains("provider=", StringComparison.Ordinal)) continue;
            string address = text[(text.IndexOf('/', StringComparison.Ordinal) + 1)..];
            if (HostPort.Split(address, Config.Ports.Server, out string host, out _) is null) hosts.Add(host);
        }

        return hosts;
    }

    protected override async Task<SignedResponse?> AskAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation)
    {
        var request = new CASignRequest { Datacenter = Config.Node.Datacenter, Csr = csr, Token = token() };
        return await CallAsync(pool, server, InsecureMethods.Sign, request, cancellation) is { } signed
            ? signed with { IssuedCert = signed.IssuedCert with { PrivateKeyPem = key } } : null;
    }
}
