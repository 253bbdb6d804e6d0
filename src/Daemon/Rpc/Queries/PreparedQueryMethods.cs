using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>PreparedQuery</c> RPC service.</summary>
internal static class PreparedQueryMethods
{
    /// <summary>The error for a query that does not exist.</summary>
    public const string NotFound = "Query not found";

    /// <summary>Creates, updates or deletes a query, and returns its ID.</summary>
    public static readonly WriteMethod<PreparedQueryRequest, string> Apply = new(
        "PreparedQuery.Apply", RpcScheduling.ThreadPool, PreparedQueryRequestCodec.Write, PreparedQueryRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("query:write") { IsByService = true },
        Audit = static (log, request, id) => log.Add(
            request.Op, "query", AuditObjects.Or(request.Query?.Name, AuditObjects.Shorten(AuditObjects.Or(id, request.Query?.Id)))),
    };

    public static readonly ServiceMethod<PreparedQuerySpecificRequest, PreparedQuery?> Get = new(
        "PreparedQuery.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQuerySpecificRequestCodec.Write, PreparedQuerySpecificRequestCodec.Read,
        ReplyForm.Row("Queries", PreparedQueryCodec.Write, PreparedQueryCodec.Read))
    {
        Access = new("query:read") { IsByService = true },
    };

    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<PreparedQuery>> List = new(
        "PreparedQuery.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Queries", PreparedQueryCodec.Write, PreparedQueryCodec.Read))
    {
        Access = new("query:read") { Filter = static (filter, queries) => PreparedQueryAuthorization.Shown(filter, queries) },
    };

    /// <summary>Returns the query that a name resolves to, with its template rendered.</summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRequest, PreparedQuery> Explain = new(
        "PreparedQuery.Explain", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRequestCodec.Write, PreparedQueryExecuteRequestCodec.Read,
        ReplyForm.Value("Query", PreparedQueryCodec.Write, PreparedQueryCodec.Read, new PreparedQuery()))
    {
        Access = new("query:read") { IsByService = true },
    };

    /// <summary>
    /// Executes a query, and fails over to other datacenters or cluster peers according to its policy if it finds no instances.
    /// </summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRequest, PreparedQueryExecuteResponse> Execute = new(
        "PreparedQuery.Execute", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRequestCodec.Write, PreparedQueryExecuteRequestCodec.Read,
        PreparedQueryExecuteResponseCodec.WriteReply, PreparedQueryExecuteResponseCodec.ReadReply)
    {
        // The query's own token applies if it has one; otherwise the caller's token does.
        Access = new("node:read, service:read") { IsOpen = true },
        // A result that the server has shuffled and limited differs on every call, so it is not worth a version.
        Conditional = ConditionalRead.Rows<PreparedQueryExecuteResponse, CheckServiceNode>(
            static found => found.TieGroupEnds is null ? [] : found.Nodes ?? [],
            static (found, rows) => found with { Nodes = rows },
            RowIdentity.Comparer),
    };

    /// <summary>Executes a query for a server in another datacenter, without further failover.</summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRemoteRequest, PreparedQueryExecuteResponse> ExecuteRemote = new(
        "PreparedQuery.ExecuteRemote", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRemoteRequestCodec.Write, PreparedQueryExecuteRemoteRequestCodec.Read,
        PreparedQueryExecuteResponseCodec.WriteReply, PreparedQueryExecuteResponseCodec.ReadReply)
    {
        // The query's own token applies if it has one; otherwise the caller's token does.
        Access = new("node:read, service:read") { IsOpen = true },
    };

    public static bool IsNotFound(string error) => error.Contains(NotFound, StringComparison.Ordinal);
}
