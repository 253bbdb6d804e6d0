using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>PreparedQuery</c>.</summary>
internal static class PreparedQueryMethods
{
    /// <summary>The error of a read that names no query.</summary>
    public const string NotFound = "Query not found";

    /// <summary>Answers the id.</summary>
    public static readonly ServiceMethod<PreparedQueryRequest, string> Apply = new(
        "PreparedQuery.Apply", MethodRoute.Write, RpcScheduling.ThreadPool,
        PreparedQueryRequestCodec.Write, PreparedQueryRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("query:write") { IsByService = true },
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

    /// <summary>The query that would be run for a name, its texts filled in.</summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRequest, PreparedQuery> Explain = new(
        "PreparedQuery.Explain", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRequestCodec.Write, PreparedQueryExecuteRequestCodec.Read,
        ReplyForm.Value("Query", PreparedQueryCodec.Write, PreparedQueryCodec.Read, new PreparedQuery()))
    {
        Access = new("query:read") { IsByService = true },
    };

    /// <summary>Asks other datacenters as the query says when there is no instance here.</summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRequest, PreparedQueryExecuteResponse> Execute = new(
        "PreparedQuery.Execute", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRequestCodec.Write, PreparedQueryExecuteRequestCodec.Read,
        PreparedQueryExecuteResponseCodec.WriteReply, PreparedQueryExecuteResponseCodec.ReadReply)
    {
        // The rights are those of the query's own token, and only without one those of the caller.
        Access = new("node:read, service:read") { IsOpen = true },
    };

    /// <summary>Runs the query of a server in another datacenter, and goes no further.</summary>
    public static readonly ServiceMethod<PreparedQueryExecuteRemoteRequest, PreparedQueryExecuteResponse> ExecuteRemote = new(
        "PreparedQuery.ExecuteRemote", MethodRoute.Read, RpcScheduling.ThreadPool,
        PreparedQueryExecuteRemoteRequestCodec.Write, PreparedQueryExecuteRemoteRequestCodec.Read,
        PreparedQueryExecuteResponseCodec.WriteReply, PreparedQueryExecuteResponseCodec.ReadReply)
    {
        // The rights are those of the query's own token, and only without one those of the caller.
        Access = new("node:read, service:read") { IsOpen = true },
    };
}
