using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>Intention</c>. All of it is refused where there is no service mesh.</summary>
internal static class IntentionMethods
{
    /// <summary>Changes one, in the primary datacenter. The value is its id; empty where names identify it.</summary>
    public static readonly ServiceMethod<IntentionRequest, string> Apply = new(
        "Intention.Apply", MethodRoute.Write, RpcScheduling.ThreadPool,
        IntentionRequestCodec.Write, IntentionRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("intention:write") { IsByService = true },
        Place = static (request, here) => PrimaryRouting.Mesh(request with { Datacenter = here.Primary }, here),
    };

    /// <summary>One, by its id or by its names.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentions> Get = new(
        "Intention.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("intention:read") { IsByService = true },
        Place = PrimaryRouting.Mesh,
    };

    public static readonly ServiceMethod<IntentionListRequest, IndexedIntentions> List = new(
        "Intention.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionListRequestCodec.Write, IntentionListRequestCodec.Read,
        IndexedIntentionsCodec.WriteReply, IndexedIntentionsCodec.ReadReply)
    {
        Access = new("intention:read") { Filter = IntentionAuthorization.Shown },
        Place = PrimaryRouting.Mesh,
    };

    /// <summary>Those that count for services, the one that counts most first.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IndexedIntentionMatches> Match = new(
        "Intention.Match", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        IndexedIntentionMatchesCodec.WriteReply, IndexedIntentionMatchesCodec.ReadReply)
    {
        Access = new("intention:read")
        {
            Allows = static (rights, request) => (request.Match?.Entries ?? []).All(
                entry => entry.Name.Length == 0 || rights.MayRead(AccessResource.Intention, entry.Name)),
        },
        Place = PrimaryRouting.Mesh,
    };

    /// <summary>Whether a service may call another. Permissions for single requests count as a refusal.</summary>
    public static readonly ServiceMethod<IntentionQueryRequest, IntentionQueryCheckResponse> Check = new(
        "Intention.Check", MethodRoute.Read, RpcScheduling.ThreadPool,
        IntentionQueryRequestCodec.Write, IntentionQueryRequestCodec.Read,
        ReplyForm.Plain(IntentionQueryCheckResponseCodec.Write, IntentionQueryCheckResponseCodec.Read))
    {
        Access = new("service:read") { IsByService = true },
        Place = PrimaryRouting.Mesh,
    };
}
