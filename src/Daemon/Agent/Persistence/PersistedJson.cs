using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>Encodes and decodes the agent's state files.</summary>
internal static class PersistedJson
{
    /// <summary>The error for a file with an unknown source.</summary>
    public const string InvalidSource = "invalid source";

    public static byte[] Write(PersistedService service) => Write(service, static (writer, value) =>
    {
        writer.WriteStartObject();
        writer.WriteString("Token", value.Token);
        writer.WritePropertyName("Service");
        RecordJson.Write(writer, value.Service, JsonForm.NullLists);
        writer.WriteString("Source", SourceName(value.Source));
        if (value.Service.LocallyRegisteredAsSidecar) writer.WriteBoolean("LocallyRegisteredAsSidecar", true);
        writer.WriteEndObject();
    });

    public static byte[] Write(PersistedCheck check) => Write(check, static (writer, value) =>
    {
        writer.WriteStartObject();
        writer.WritePropertyName("Check");
        RecordJson.Write(writer, value.Check, JsonForm.NullLists);
        writer.WritePropertyName("ChkType");
        RecordJson.Write(writer, value.Type, JsonForm.NullLists);
        writer.WriteString("Token", value.Token);
        writer.WriteString("Source", SourceName(value.Source));
        writer.WriteEndObject();
    });

    public static byte[] Write(PersistedTtl state) => Write(state, static (writer, value) =>
    {
        writer.WriteStartObject();
        writer.WriteString("CheckID", value.CheckId);
        if (value.ServiceId is not null) writer.WriteString("ServiceID", value.ServiceId);
        writer.WriteString("Output", value.Output);
        writer.WriteString("Status", value.Status);
        writer.WriteNumber("Expires", value.Expires);
        writer.WriteEndObject();
    });

    public static byte[] Write(string serviceId, ServiceConfigResponse settings) => Write((serviceId, settings), static (writer, value) =>
    {
        writer.WriteStartObject();
        writer.WriteString("ServiceID", value.serviceId);
        writer.WriteStartObject("Defaults");
        WriteMap(writer, "ProxyConfig", value.settings.ProxyConfig);
        writer.WriteStartArray("UpstreamIDConfigs");
        foreach (OpaqueUpstreamConfig upstream in value.settings.UpstreamIdConfigs ?? [])
        {
            writer.WriteStartObject();
            writer.WriteStartObject("Upstream");
            writer.WriteString("ID", upstream.Upstream.Id);
            writer.WriteEndObject();
            WriteMap(writer, "Config", upstream.Config);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WritePropertyName("MeshGateway");
        RecordJson.Write(writer, value.settings.MeshGateway);
        writer.WritePropertyName("Expose");
        RecordJson.Write(writer, value.settings.Expose);
        writer.WritePropertyName("TransparentProxy");
        RecordJson.Write(writer, value.settings.TransparentProxy);
        writer.WriteString("Mode", value.settings.Mode);
        writer.WriteString("MutualTLSMode", value.settings.MutualTlsMode);
        writer.WritePropertyName("AccessLogs");
        RecordJson.Write(writer, value.settings.AccessLogs);
        writer.WritePropertyName("EnvoyExtensions");
        JsonParts.WriteItems(writer, value.settings.EnvoyExtensions, default, RecordJson.Write);
        writer.WriteEndObject();
        writer.WriteEndObject();
    });

    /// <summary>Decodes a service's central configuration. Returns null if the content is invalid.</summary>
    public static ServiceConfigResponse? ReadSettings(ReadOnlyMemory<byte> content)
    {
        if (!JsonInput.TryParse(content, out JsonElement root, out _)) return null;
        var file = new JsonFields(root, "persistedServiceConfig").Lenient();
        ServiceConfigResponse? settings = file.Nested("ServiceConfigResponse", ReadDefaults, "Defaults");
        return file.Finish() is null ? settings : null;
    }

    /// <summary>
    /// Decodes a service file. On failure, returns null and the error message. Files in the oldest format contain the bare service.
    /// </summary>
    public static PersistedService? ReadService(ReadOnlyMemory<byte> content, out string error)
    {
        if (!JsonInput.TryParse(content, out JsonElement root, out error)) return null;
        var fields = new JsonFields(root, "persistedService").Lenient();
        NodeService? service = fields.Any("Service") is { ValueKind: JsonValueKind.String }
            ? RecordInput.NodeService(fields)
            : fields.Nested("NodeService", static f => RecordInput.NodeService(f.Lenient()), "Service");
        bool sidecar = fields.Bool("LocallyRegisteredAsSidecar");
        string token = fields.String("Token");
        DefinitionSource? source = ReadSource(fields);
        error = fields.Finish() ?? (source is null ? InvalidSource : "");
        if (error.Length == 0 && (service is null || service.Id.Length == 0)) error = "the file contains no service";
        return error.Length > 0 ? null : new PersistedService(service! with { LocallyRegisteredAsSidecar = sidecar }, token, source!.Value);
    }

    /// <summary>Decodes a check file. On failure, returns null and the error message.</summary>
    public static PersistedCheck? ReadCheck(ReadOnlyMemory<byte> content, out string error)
    {
        if (!JsonInput.TryParse(content, out JsonElement root, out error)) return null;
        var fields = new JsonFields(root, "persistedCheck").Lenient();
        HealthCheck? check = fields.Nested("HealthCheck", static f => RecordInput.HealthCheck(f.Lenient()), "Check");
        CheckType? type = fields.Nested("CheckType", static f => RecordInput.CheckType(f.Lenient()), "ChkType");
        string token = fields.String("Token");
        DefinitionSource? source = ReadSource(fields);
        error = fields.Finish() ?? (source is null ? InvalidSource : "");
        if (error.Length == 0 && (check is null || check.CheckId.Length == 0)) error = "the file contains no check";
        return error.Length > 0 ? null : new PersistedCheck(check!, type, token, source!.Value);
    }

    /// <summary>Decodes a TTL state file. Returns null if the content is invalid.</summary>
    public static PersistedTtl? ReadTtl(ReadOnlyMemory<byte> content)
    {
        if (!JsonInput.TryParse(content, out JsonElement root, out _)) return null;
        var fields = new JsonFields(root, "persistedCheckState").Lenient();
        string? serviceId = fields.Any("ServiceID") is null ? null : fields.String("ServiceID");
        var state = new PersistedTtl(
            fields.String("CheckID"), serviceId, fields.String("Output"), fields.String("Status"), (long)fields.UInt64("Expires"));
        return fields.Finish() is null ? state : null;
    }

    public static byte[] Write(string bootId, IEnumerable<KeyValuePair<string, RecentResult>> results) => JsonBytes.EncodeObject(writer =>
    {
        writer.WriteString("BootID", bootId);
        writer.WriteStartObject("Checks");
        foreach ((string checkId, RecentResult result) in results)
        {
            writer.WriteStartObject(checkId);
            writer.WriteString("Fingerprint", result.Fingerprint);
            writer.WriteString("Status", result.Status);
            writer.WriteNumber("TTLExpires", result.TtlExpires);
            if (result.IsTrusted) writer.WriteBoolean("Trusted", true);
            writer.WriteEndObject();
        }

        writer.WriteEndObject();
    });

    /// <summary>Returns no results for a file from another boot, or for a damaged file, as a power failure can leave it.</summary>
    public static Dictionary<string, RecentResult> ReadResults(byte[] content, string bootId)
    {
        Dictionary<string, RecentResult> results = new(StringComparer.Ordinal);
        if (!JsonInput.TryParseWhole(content, out JsonElement root, out _) || root.ValueKind != JsonValueKind.Object) return results;
        JsonFields file = new JsonFields(root, RecentResults.FileName).Lenient();
        if (file.String("BootID") != bootId || file.Any("Checks") is not { ValueKind: JsonValueKind.Object } checks) return results;
        foreach (JsonProperty check in checks.EnumerateObject().Where(static check => check.Value.ValueKind == JsonValueKind.Object))
        {
            JsonFields fields = new JsonFields(check.Value, RecentResults.FileName).Lenient();
            var result = new RecentResult(
                fields.String("Fingerprint"), fields.String("Status"), (long)fields.UInt64("TTLExpires"), fields.Bool("Trusted"));
            if (result.Status is CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical) results[check.Name] = result;
        }

        return results;
    }

    private static ServiceConfigResponse ReadDefaults(JsonFields fields)
    {
        fields.Lenient();
        // The remaining fields have the same names as in a proxy registration.
        ServiceProxy proxy = RecordInput.ServiceProxy(fields);
        return new ServiceConfigResponse
        {
            ProxyConfig = fields.FreeMap("ProxyConfig"),
            UpstreamIdConfigs = fields.Rows(
                "OpaqueUpstreamConfig",
                static row => new OpaqueUpstreamConfig(
                    row.Nested("ServiceID", static id => new ServiceReference(id.String("ID")), "Upstream") ?? ServiceReference.None,
                    row.FreeMap("Config")),
                "UpstreamIDConfigs"),
            MeshGateway = proxy.MeshGateway,
            Expose = proxy.Expose,
            TransparentProxy = proxy.TransparentProxy,
            Mode = proxy.Mode,
            MutualTlsMode = proxy.MutualTlsMode,
            AccessLogs = proxy.AccessLogs,
            EnvoyExtensions = proxy.EnvoyExtensions,
        };
    }

    private static void WriteMap(Utf8JsonWriter writer, string name, FreeMap? map)
    {
        writer.WritePropertyName(name);
        if (map is null) writer.WriteNullValue();
        else JsonFreeMap.Write(writer, map);
    }

    private static byte[] Write<T>(T value, Action<Utf8JsonWriter, T> write) =>
        JsonBytes.Encode(writer => write(writer, value), JsonLayout.Compact);

    private static string SourceName(DefinitionSource source) => source == DefinitionSource.Remote ? "remote" : "local";

    private static DefinitionSource? ReadSource(JsonFields fields) => fields.String("Source") switch
    {
        "remote" => DefinitionSource.Remote,
        "local" or "" => DefinitionSource.Local,
        _ => null,
    };
}
