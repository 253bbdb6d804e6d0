using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>ConfigEntry</c> RPC service. Writes go to the primary datacenter, regardless of the requested datacenter.</summary>
internal static class ConfigEntryMethods
{
    /// <summary>
    /// Starts the validation error for content that Consul 1.10 lacks, which HTTP maps to 400. Other validation errors stay 500.
    /// </summary>
    public const string InvalidPrefix = "invalid config entry: ";

    /// <summary>Creates or updates an entry. Returns false if a check-and-set fails.</summary>
    public static readonly WriteMethod<ConfigEntryRequest, bool> Apply = new(
        "ConfigEntry.Apply", RpcScheduling.ThreadPool, ConfigEntryRequestCodec.Write, ReadWholeRequest, ReplyForm.Flag)
    {
        // A newer agent could otherwise store an entry without the field that restricts it, such as a gateway without its TLS.
        Check = static request => request.UnknownFields.Length == 0 ? null
            : $"{InvalidPrefix}{request.Entry.EntryKind}/{request.Entry.Name} has fields that are not supported: {request.UnknownFields}",
        Access = new("service:write, operator:write or intention:write, by kind") { IsByService = true },
        Redirect = InPrimary,
        Audit = static (log, request, applied) => AuditEntry(log, "set", request, applied),
    };

    /// <summary>Deletes an entry. Returns true only if a check-and-set succeeds.</summary>
    public static readonly WriteMethod<ConfigEntryRequest, bool> Delete = new(
        "ConfigEntry.Delete", RpcScheduling.ThreadPool, ConfigEntryRequestCodec.Write, ReadRequest,
        ReplyForm.Plain<bool>(
            static (writer, isDeleted) => ConfigEntryDeleteResponseCodec.Write(writer, new ConfigEntryDeleteResponse(isDeleted)),
            static (ref MsgPackReader reader) => ConfigEntryDeleteResponseCodec.Read(ref reader).Deleted))
    {
        Access = new("service:write, operator:write or intention:write, by kind") { IsByService = true },
        Redirect = InPrimary,
        Audit = static (log, request, applied) => AuditEntry(log, "delete", request, applied),
    };

    public static readonly ServiceMethod<ConfigEntryQuery, IConfigEntry?> Get = new(
        "ConfigEntry.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        ConfigEntryQueryCodec.Write, ConfigEntryQueryCodec.Read, ConfigEntryForms.One)
    {
        Access = new("service:read or intention:read, by kind")
        {
            // Any caller may learn that a kind does not exist.
            Allows = static (authorizer, request) =>
                ConfigEntryAuthorization.MayRead(authorizer, request.Kind, request.Name) || !ConfigEntryKinds.All.Contains(request.Kind),
        },
    };

    public static readonly ServiceMethod<ConfigEntryQuery, ConfigEntryList> List = new(
        "ConfigEntry.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        ConfigEntryQueryCodec.Write, ConfigEntryQueryCodec.Read, ConfigEntryForms.OfOneKind)
    {
        Access = new("service:read or intention:read, by kind")
        {
            Filter = static (filter, list) => ConfigEntryAuthorization.Shown(filter, list.Entries) is var shown
                && ReferenceEquals(shown, list.Entries) ? list : list with { Entries = shown },
        },
    };

    public static readonly ServiceMethod<ConfigEntryListAllRequest, ReplicatedEntries> ListAll = new(
        "ConfigEntry.ListAll", MethodRoute.Read, RpcScheduling.ThreadPool,
        ConfigEntryListAllRequestCodec.Write, ConfigEntryListAllRequestCodec.Read, ConfigEntryForms.OfAllKinds)
    {
        Access = new("service:read or intention:read, by kind")
        {
            Filter = static (filter, list) => ConfigEntryAuthorization.Shown(filter, list.Entries) is var shown
                && ReferenceEquals(shown, list.Entries) ? list : list with { Entries = shown },
        },
    };

    /// <summary>Resolves a proxy's configuration from the config entries.</summary>
    public static readonly ServiceMethod<ServiceConfigRequest, ServiceConfigResponse> ResolveServiceConfig = new(
        "ConfigEntry.ResolveServiceConfig", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceConfigRequestCodec.Write, ServiceConfigRequestCodec.Read,
        ConfigEntryForms.Wrapped<ServiceConfigResponse>(ServiceConfigResponseCodec.WriteReply, ServiceConfigResponseCodec.ReadReply))
    {
        Access = new("service:read")
        {
            Allows = static (authorizer, request) => authorizer.MayRead(AccessResource.Service, request.Name),
        },
    };

    public static bool IsInvalid(string error) => error.Contains(InvalidPrefix, StringComparison.Ordinal);

    public static bool IsUnknownKind(string error) => error.Contains("invalid config entry kind", StringComparison.Ordinal);

    private static ConfigEntryRequest ReadRequest(ref MsgPackReader reader) => ConfigEntryRequestCodec.Read(ref reader)!;

    private static ConfigEntryRequest ReadWholeRequest(ref MsgPackReader reader)
    {
        MsgPackReader start = reader;
        ConfigEntryRequest request = ReadRequest(ref reader);
        return reader.Failed ? request
            : request with { UnknownFields = string.Join(", ", UnknownEntryFields.FindNames(start.ReadEncoded(), request)) };
    }

    private static RpcResult<ConfigEntryRequest> InPrimary(ConfigEntryRequest request, PrimaryRouting here)
    {
        // A secondary datacenter would never receive the entry, so redirecting the write would export the wrong datacenter's services.
        bool targetsPrimary = request.Datacenter.Length == 0 ? here.IsPrimary : request.Datacenter == here.Primary;
        string kind = request.Entry.EntryKind;
        return ConfigEntryKinds.GetDeclaration(kind).IsPrimaryOnly && !targetsPrimary
            ? RpcResult<ConfigEntryRequest>.Fail($"{kind} entries can only be written in the primary datacenter {here.Primary}")
            : request with { Datacenter = here.Primary };
    }

    private static void AuditEntry(AuditEvent log, string action, ConfigEntryRequest request, bool applied)
    {
        log.Add(action, "config-entry", $"{request.Entry?.EntryKind}/{request.Entry?.Name}");
        log.MarkConflict(!applied && request.Op is ConfigEntryRequest.UpsertCas or ConfigEntryRequest.DeleteCas);
    }
}
