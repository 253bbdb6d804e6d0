using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Snapshot;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy.Proxyless;

public sealed class ListenerNameTests
{
    private static readonly MeshAgent s_agent = new("dc1", "consul.", "corp.consul.", "127.0.0.1", true, true, false);
    private static readonly string[] s_parts = ["web", "service", "connect", ".", ".", ".service", ".consul", ":", "80", "|", "é"];

    [Theory]
    [InlineData("web", "web", "dc1", "", false)]
    [InlineData("web:8080", "web", "dc1", "", false)]
    [InlineData("web:http", "web:http", "dc1", "", false)]
    [InlineData("a.b", "a.b", "dc1", "", false)]
    [InlineData("consul", "consul", "dc1", "", false)]
    [InlineData("web.service.consul", "web", "dc1", "", false)]
    [InlineData("Web.SERVICE.DC2.Consul.:443", "Web", "dc2", "", false)]
    [InlineData("web.service.corp.consul", "web", "dc1", "", false)]
    [InlineData("v1.2.web.service.dc2.consul", "web", "dc2", "v1.2", false)]
    [InlineData("service.service.consul", "service", "dc1", "", false)]
    [InlineData("web.connect.consul", "web", "dc1", "", true)]
    [InlineData("web.connect.dc2.consul", "web", "dc2", "", true)]
    public void Parses(string name, string service, string datacenter, string tag, bool connect) =>
        Assert.Equal(new ListenerName(service, datacenter, tag, connect), ListenerName.Parse(name, s_agent));

    [Theory]
    [InlineData("")]
    [InlineData(":80")]
    [InlineData(".consul")]
    [InlineData("web.consul")]
    [InlineData("service.consul")]
    [InlineData("web..service.consul")]
    [InlineData("web.node.consul")]
    [InlineData("v1.web.connect.consul")]
    [InlineData("web.service.a.b.consul")]
    [InlineData("web|web.default.dc1")]
    [InlineData("web\n")]
    public void Rejects(string name) => Assert.Null(ListenerName.Parse(name, s_agent));

    [Fact]
    public void An_accepted_name_has_a_service_and_can_be_recovered_from_its_clusters() =>
        Gen.Int[0, s_parts.Length - 1].Array[0, 8]
            .Select(static indexes => string.Concat(indexes.Select(static index => s_parts[index]))).Holds(
                static text =>
                {
                    if (ListenerName.Parse(text, s_agent) is not { } name) return;
                    Assert.NotEmpty(name.Service);
                    Assert.NotEmpty(name.Datacenter);
                    ClusterName[] clusters = [new(text, "a|b"), new(text, "a|b", 7), new(text, "")];
                    Assert.Equal(clusters, clusters.Select(static cluster => ClusterName.Parse(cluster.ToString())));
                },
                rounds: 2000);

    [Fact]
    public void A_formatted_name_parses_to_its_parts()
    {
        Gen<string> label = Gen.String[Gen.Char["abc019-_"], 1, 6];
        Gen.Select(label, label, label.Array[0, 2], Gen.UShort).Holds(static (service, datacenter, tag, port) => Assert.Equal(
            new ListenerName(service, datacenter, string.Join('.', tag)),
            ListenerName.Parse($"{string.Join('.', [.. tag, service])}.service.{datacenter}.consul:{port}", s_agent)));
    }
}
