using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Caches the compact JSON of <c>DebugConfig</c>, which is most of <c>agent/self</c> and rarely changes. Thread safe.</summary>
internal sealed class DebugConfigCache
{
    private volatile Entry? _last;

    /// <param name="hidesGrpcTls">Whether to report the gRPC TLS port as disabled.</param>
    public void Write(Utf8JsonWriter writer, AgentConfig config, bool hidesGrpcTls)
    {
        if (writer.Options.Indented)
        {
            Encode(writer, config, hidesGrpcTls);
            return;
        }

        Entry? entry = _last;
        if (entry is null || !ReferenceEquals(entry.Config, config) || entry.HidesGrpcTls != hidesGrpcTls)
        {
            var json = new ArrayBufferWriter<byte>();
            using (var compact = new Utf8JsonWriter(json, JsonLayout.Compact)) Encode(compact, config, hidesGrpcTls);
            _last = entry = new Entry(config, hidesGrpcTls, json.WrittenSpan.ToArray());
        }

        writer.WriteRawValue(entry.Json, skipInputValidation: true);
    }

    private static void Encode(Utf8JsonWriter writer, AgentConfig config, bool hidesGrpcTls) =>
        DebugConfigJson.Write(writer, hidesGrpcTls ? config with { Ports = config.Ports with { GrpcTls = -1 } } : config);

    private sealed record Entry(AgentConfig Config, bool HidesGrpcTls, byte[] Json);
}
