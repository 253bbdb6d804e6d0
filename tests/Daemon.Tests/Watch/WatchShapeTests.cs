using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Watch;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Tests.Watch;

/// <summary>Compares the JSON passed to watch handlers with output recorded from Consul.</summary>
public sealed class WatchShapeTests
{
    private const string Definition = "\"Definition\":{\"Interval\":\"0s\",\"Timeout\":\"0s\",\"DeregisterCriticalServiceAfter\":\"0s\",\"HTTP\":\"\","
        + "\"Header\":null,\"Method\":\"\",\"Body\":\"\",\"TLSServerName\":\"\",\"TLSSkipVerify\":false,\"TCP\":\"\",\"GRPC\":\"\",\"GRPCUseTLS\":false}";

    [Fact]
    public void Service_is_complete_and_in_order() => Assert.Equal(
        """
        [{"Node":{"ID":"1","Node":"n1","Address":"127.0.0.1","Datacenter":"dc1","TaggedAddresses":{"lan":"127.0.0.1"},
        "Meta":{"consul-network-segment":""},"CreateIndex":11,"ModifyIndex":13},
        "Service":{"ID":"web1","Service":"web","Tags":["a","b"],"Meta":{"k":"v"},"Port":80,"Address":"","Weights":{"Passing":1,"Warning":1},
        "EnableTagOverride":false,"CreateIndex":14,"ModifyIndex":14,"Proxy":{"MeshGateway":{},"Expose":{}},"Connect":{}},
        "Checks":[{"Node":"n1","CheckID":"t1","Name":"ttl","Status":"passing","Notes":"no","Output":"","ServiceID":"web1","ServiceName":"web",
        "ServiceTags":["a","b"],"Type":"ttl",DEFINITION,"CreateIndex":14,"ModifyIndex":14}]}]
        """.Replace("\n", "", StringComparison.Ordinal).Replace("DEFINITION", Definition, StringComparison.Ordinal),
        Written(JsonShape.List(WatchShapes.ServiceEntry), """
            [{"Node":{"ID":"1","Node":"n1","Address":"127.0.0.1","Datacenter":"dc1","TaggedAddresses":{"lan":"127.0.0.1"},
            "Meta":{"consul-network-segment":""},"CreateIndex":11,"ModifyIndex":13},
            "Service":{"ID":"web1","Service":"web","Tags":["a","b"],"Address":"","Meta":{"k":"v"},"Port":80,"Weights":{"Passing":1,"Warning":1},
            "EnableTagOverride":false,"Proxy":{"Mode":"","MeshGateway":{},"Expose":{}},"Connect":{},"CreateIndex":14,"ModifyIndex":14},
            "Checks":[{"Node":"n1","CheckID":"t1","Name":"ttl","Status":"passing","Notes":"no","Output":"","ServiceID":"web1","ServiceName":"web",
            "ServiceTags":["a","b"],"Type":"ttl","Interval":"","Timeout":"","ExposedPort":0,"Definition":{},"CreateIndex":14,"ModifyIndex":14}]}]
            """));

    [Fact]
    public void Key_has_all_its_fields() => Assert.Equal(
        """{"Key":"k/b","CreateIndex":16,"ModifyIndex":16,"LockIndex":0,"Flags":18446744073709551615,"Value":null,"Session":""}""",
        Written(JsonShape.First(WatchShapes.KeyValue),
            """[{"LockIndex":0,"Key":"k/b","Flags":18446744073709551615,"Value":null,"CreateIndex":16,"ModifyIndex":16}]"""));

    private static string Written(JsonShape shape, string response)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = GoJsonEncoder.Instance }))
        {
            shape.Write(writer, JsonElement.Parse(response));
        }

        return Encoding.UTF8.GetString(buffer.ToArray());
    }
}
