using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Forwarding;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>The ACL services of a test server.</summary>
internal sealed class TestAcl
{
    public PrimaryRouting Routing { get; init; } = new(isEnabled: true, "dc1", "dc1", static () => false);

    /// <summary>The directory for the ACL bootstrap reset file; empty for none.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>The IDs that the server generates next. When the queue is empty, IDs are random.</summary>
    public Queue<string> Ids { get; } = [];

    public AclContext AddTo(
        MethodTable table, IServerContext server, BlockingQuery queries, CommandProposer commands, DatacenterCaller others)
    {
        var context = new AclContext(server, queries, commands, others)
        {
            RandomId = () => Ids.TryDequeue(out string? id) ? id : Guid.NewGuid().ToString(),
        };
        AclServices.AddTo(table, context, DataDirectory, NullLogger.Instance);
        return context;
    }
}
