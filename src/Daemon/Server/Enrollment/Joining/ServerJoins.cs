using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Leader;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>A server's subsystem for hosts with a join token. It does nothing on a server without an issuer.</summary>
internal sealed class ServerJoins(ServerContext server, AclContext acl)
{
    private readonly ILogger _logger = server.CreateLogger("agent.server.join_token");

    /// <summary>They must start after the ACL routines.</summary>
    public ILeaderRoutine[] LeaderRoutines =>
        server.Agent.GetIssuance is null ? [] : [DnsToken, new DepartedHosts(acl, server.Agent.Lan, _logger)];

    private SharedDnsToken DnsToken => field ??= new(acl, _logger);

    /// <summary>Returns null on a server without an issuer.</summary>
    public HostJoinService? CreateService(LeaderCaller leader) =>
        server.Agent.GetIssuance is { } getIssuance ? new(acl, leader, server.Agent.Lan, getIssuance, DnsToken, _logger) : null;
}
