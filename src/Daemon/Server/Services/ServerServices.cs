using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Intentions;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Builds the table of a server's local RPC handlers. Forwarding is decided before an RPC reaches these handlers.</summary>
internal static class ServerServices
{
    public static MethodTable Create(
        IServerContext server,
        LeaderGate gate,
        CommandProposer commands,
        ISessionTimers sessions,
        OperatorService operators,
        EventService events,
        KeyringService keyrings,
        CoordinateBatcher coordinates,
        WanMap wan,
        Func<PreparedQueryExecuteRemoteRequest, ValueTask<RpcResult<PreparedQueryExecuteResponse>>> queryOther,
        ILoggerFactory loggers)
    {
        var queries = new BlockingQuery(server, gate);
        ILogger queryLogger = loggers.CreateLogger("agent.server.prepared_query");
        var failover = new DatacenterFailover(server, queryOther, queryLogger);
        var table = new MethodTable(server.Tokens, loggers.CreateLogger("agent.server.acl"));
        new CatalogService(server, queries, commands).AddTo(table);
        new HealthService(server, queries).AddTo(table);
        new KvsService(server, queries, commands).AddTo(table);
        new SessionService(server, queries, commands, sessions).AddTo(table);
        new TxnService(server, queries, commands).AddTo(table);
        new PreparedQueryService(server, queries, commands, failover, queryLogger).AddTo(table);
        new ConfigEntryService(server, queries, commands, loggers.CreateLogger("agent.server.config_entry")).AddTo(table);
        new IntentionService(server, queries, commands).AddTo(table);
        new FederationService(server, queries, commands).AddTo(table);
        new MeshViewService(server, queries).AddTo(table);
        new DiscoveryChainService(server, queries).AddTo(table);
        new StatusService(server).AddTo(table);
        operators.AddTo(table);
        new InternalService(server, queries, events, keyrings).AddTo(table);
        new CoordinateService(queries, coordinates, wan).AddTo(table);
        return table;
    }
}
