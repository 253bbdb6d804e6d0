using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Registers a server's core RPC handlers. Forwarding is decided before an RPC reaches these handlers.</summary>
internal static class ServerServices
{
    public static void AddTo(
        MethodTable table,
        IServerContext server,
        BlockingQuery queries,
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
        ILogger queryLogger = loggers.CreateLogger("agent.server.prepared_query");
        var failover = new DatacenterFailover(server, queryOther, queryLogger);
        ILogger catalogLogger = loggers.CreateLogger("agent.server.catalog");
        var virtualIps = new VirtualIpSwitch(server, commands, catalogLogger);
        var escapeHatches = new EscapeHatchAuthorization(server.Config.Acl, server.Time, catalogLogger);
        new CatalogService(server, queries, commands, virtualIps, escapeHatches).AddTo(table);
        new VirtualIpService(queries, commands, virtualIps).AddTo(table);
        new HealthService(server, queries).AddTo(table);
        new KvsService(server, queries, commands).AddTo(table);
        new KvHistoryService(server, queries, commands).AddTo(table);
        new ChangesService(server, queries).AddTo(table);
        new SessionService(server, queries, commands, sessions).AddTo(table);
        new KvLineageService(queries).AddTo(table);
        new TxnService(server, queries, commands, virtualIps, escapeHatches).AddTo(table);
        new PreparedQueryService(server, queries, commands, failover, queryLogger).AddTo(table);
        new StatusService(server).AddTo(table);
        operators.AddTo(table);
        new InternalService(server, queries, events, keyrings).AddTo(table);
        new CoordinateService(server, queries, coordinates, wan).AddTo(table);
    }
}
