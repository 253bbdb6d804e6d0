using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class RepeatedIdTests
{
    private const string Service = """service { name = "redis" port = 1 }""", Check = """check { name = "disk" ttl = "1h" }""";

    [Theory]
    [InlineData(Service, """service { name = "redis" port = 2 }""", "2 service definitions have the ID \"redis\"")]
    [InlineData(Service, """service { name = "cache" id = "Redis" }""", "2 service definitions have the ID \"redis\"")]
    [InlineData(Service, """service { name = "redis" id = "redis-2" }""", null)]
    [InlineData(Check, """check { name = "space" id = "disk" ttl = "1h" }""", "2 check definitions have the ID \"disk\"")]
    [InlineData(Check, """check { name = "disk" service_id = "web" ttl = "1h" }""", null)]
    public void Definition_that_hides_another_causes_a_warning(string first, string second, string? expected) => Assert.Equal(
        expected,
        ConfigSetup.Server(first, second).Warnings.SingleOrDefault(static each => each.Contains("the ID", StringComparison.Ordinal))
            ?.Split(',')[0]);
}
