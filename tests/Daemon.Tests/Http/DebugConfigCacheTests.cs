using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class DebugConfigCacheTests
{
    [Fact]
    public void Output_follows_the_configuration_and_the_layout()
    {
        var cache = new DebugConfigCache();
        AgentConfig first = ConfigSetup.Server("""node_meta { a = "<b>" }""").Config;
        first = first with { Ports = first.Ports with { GrpcTls = 8503 } };
        AgentConfig hidden = first with { Ports = first.Ports with { GrpcTls = -1 } };
        AgentConfig reloaded = ConfigSetup.Server("""node_meta { a = "c" }""").Config;

        (AgentConfig Config, AgentConfig Expected)[] steps =
            [(first, first), (first, first), (first, hidden), (first, first), (reloaded, reloaded)];
        foreach ((AgentConfig config, AgentConfig expected) in steps)
        {
            foreach (JsonWriterOptions layout in (JsonWriterOptions[])[JsonLayout.Compact, JsonLayout.Indented])
            {
                Assert.Equal(
                    Encode(layout, writer => DebugConfigJson.Write(writer, expected)),
                    Encode(layout, writer => cache.Write(writer, config, expected.Ports)));
            }
        }
    }

    private static string Encode(JsonWriterOptions layout, Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, layout))
        {
            writer.WriteStartObject();
            writer.WritePropertyName("DebugConfig");
            write(writer);
            writer.WriteNull("Coord");
            writer.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.ToArray());
    }
}
