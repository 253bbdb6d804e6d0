using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Intention</c> RPC service. All methods fail if Connect is disabled.</summary>
internal static class IntentionMethods
{
    public const string NotFound = "Intention not found";

    /// <summary>Marks the first part of a source name as a cluster peer: <c>peer:east/web</c>.</summary>
    public const string PeerPrefix = "peer:";

    /// <summary>Writes an intention in the primary datacenter. Returns its ID, or an empty string if it is identified by name.</summary>
    public static readonly WriteMethod<IntentionRequest, string> Apply = new(
        "Intention.Apply", RpcScheduling.ThreadPool, IntentionRequestCodec.Write, IntentionRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("intention:write") { IsByService = true },
        Redirect = static (request, here) => PrimaryRouting.Mesh(request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, _) => log.AddIntention(request),
    };

    /// <summary>Reads an intention by ID, or by source and destination.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentions> Get = new(
        "Intention.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("intention:read") { IsByService = true },
        Redirect = PrimaryRouting.Mesh,
    };

    public static readonly ServiceMethod<IntentionListRequest, IndexedIntentions> List = new(
        "Intention.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionListRequestCodec.Write, IntentionListRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("intention:read") { Filter = IntentionAuthorization.Shown },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>Returns the intentions that match the given services, highest precedence first.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentionMatches> Match = new(
        "Intention.Match", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionMatchesCodec.WriteReply, IndexedIntentionMatchesCodec.ReadReply)
    {
        Access = new("intention:read")
        {
            Allows = static (authorizer, request) => (request.Match?.Entries ?? []).All(
                entry => entry.Name.Length == 0 || authorizer.MayRead(AccessResource.Intention, entry.Name)),
        },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>Checks whether one service may connect to another. An intention with L7 permissions is treated as a deny.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IntentionQueryCheckResponse> Check = new(
        "Intention.Check", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        ReplyForm.Plain(IntentionQueryCheckResponseCodec.Write, IntentionQueryCheckResponseCodec.Read))
    {
        Access = new("service:read") { IsByService = true },
        Redirect = PrimaryRouting.Mesh,
    };

    public static bool IsNotFound(string error) => error.Contains(NotFound, StringComparison.Ordinal);

    public static bool IsMalformedId(string error) => error.Contains("UUID", StringComparison.Ordinal);
}
