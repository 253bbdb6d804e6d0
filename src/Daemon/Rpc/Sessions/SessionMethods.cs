using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Session</c> RPC service.</summary>
internal static class SessionMethods
{
    /// <summary>Creates or destroys a session. Returns the session ID on create, and an empty string on destroy.</summary>
    public static readonly WriteMethod<SessionRequest, string> Apply = new(
        "Session.Apply", RpcScheduling.Inline, SessionRequestCodec.Write, SessionRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("session:write") { IsByService = true },
        Audit = static (log, request, id) => log.Add(request.Op, "session", AuditObjects.Shorten(AuditObjects.Or(id, request.Session?.Id))),
    };

    public static readonly ServiceMethod<SessionSpecificRequest, Session?> Get = new(
        "Session.Get", MethodRoute.Read, RpcScheduling.Inline,
        SessionSpecificRequestCodec.Write, SessionSpecificRequestCodec.Read,
        ReplyForm.Row("Sessions", SessionCodec.Write, SessionCodec.Read))
    {
        Access = new("session:read") { Filter = static (filter, session) => filter.Session(session) },
    };

    public static readonly ServiceMethod<SessionSpecificRequest, IReadOnlyList<Session>> List = new(
        "Session.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        SessionSpecificRequestCodec.Write, SessionSpecificRequestCodec.Read,
        ReplyForm.List("Sessions", SessionCodec.Write, SessionCodec.Read))
    {
        Access = new("session:read") { Filter = static (filter, sessions) => filter.Sessions(sessions) },
    };

    public static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<Session>> NodeSessions = new(
        "Session.NodeSessions", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read, ReplyForm.List("Sessions", SessionCodec.Write, SessionCodec.Read))
    {
        Access = new("session:read") { Filter = static (filter, sessions) => filter.Sessions(sessions) },
    };

    /// <summary>Resets a session's TTL; returns null if the session does not exist. Only the leader tracks session TTLs.</summary>
    public static readonly ServiceMethod<SessionSpecificRequest, Session?> Renew = new(
        "Session.Renew", MethodRoute.Leader, RpcScheduling.Inline,
        SessionSpecificRequestCodec.Write, SessionSpecificRequestCodec.Read,
        ReplyForm.Row("Sessions", SessionCodec.Write, SessionCodec.Read))
    {
        Access = new("session:write") { IsByService = true },
        RateClass = RequestClass.Write,
    };
}
