using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Caches the compact JSON of <c>DebugConfig</c>, which is most of <c>agent/self</c> and rarely changes. Thread safe.</summary>
internal sealed class DebugConfigCache
{
    private volatile Entry? _last;

    /// <param name="ports">The ports to report instead of the configured ones.</param>
    public void Write(Utf8JsonWriter writer, AgentConfig config, PortConfig ports)
    {
        if (writer.Options.Indented)
        {
            Encode(writer, config, ports);
            return;
        }

        Entry? entry = _last;
        if (entry is null || !ReferenceEquals(entry.Config, config) || entry.Ports != ports)
        {
            var json = new ArrayBufferWriter<byte>();
            using (var compact = new Utf8JsonWriter(json, JsonLayout.Compact)) Encode(compact, config, ports);
            _last = entry = new Entry(config, ports, json.WrittenSpan.ToArray());
        }

        writer.WriteRawValue(entry.Json, skipInputValidation: true);
    }

    private static void Encode(Utf8JsonWriter writer, AgentConfig config, PortConfig ports) =>
        DebugConfigJson.Write(writer, config with { Ports = ports });

    private sealed record Entry(AgentConfig Config, PortConfig Ports, byte[] Json);
}
