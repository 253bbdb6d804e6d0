using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Tests.Envoy.Sidecar;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

public sealed class PermissiveTests : SidecarFixture
{
    public PermissiveTests()
    {
        Proxy = Proxy with { Mode = "transparent", MutualTlsMode = "permissive" };
        Snapshot.Set(new AllowedUpstreamsQuery("web"), []);
    }

    [Theory]
    [InlineData("direct", 8080, "not transparent")]
    [InlineData("transparent", 0, "no LocalServicePort")]
    [InlineData("transparent", 21000, "the same port number")]
    public void Plaintext_needs_a_redirected_port_of_its_own(string mode, long port, string reason)
    {
        Proxy = Proxy with { Mode = mode, LocalServicePort = port };
        Assert.NotNull(Assert.Single(Listener("public")["filter_chains"]!.AsArray())!["transport_socket"]);
        AssertWarns(reason);
    }

    [Fact]
    public void Custom_public_listener_stays_strict()
    {
        Proxy = Proxy with { Config = Map("envoy_public_listener_json", """{"name":"custom","filter_chains":[{}]}""") };
        Assert.NotNull(Assert.Single(Listener("custom")["filter_chains"]!.AsArray())!["transport_socket"]);
        AssertWarns("requiring mutual TLS despite MutualTLSMode permissive");
    }

    [Fact]
    public void Loss_of_access_drains_only_the_chain_with_mutual_TLS()
    {
        Configure("""{"envoy_dynamic_updates":true}""");
        XdsResource listener = Generate()!.Dynamic.Intentions!.CreateListener(generation: 2);
        JsonNode? chains = ProtoDecoder.Decode(ResourceType.Listener.Message, listener.Encoded)["filter_chains"];
        Assert.Equal(["intentions-2", ""], Each(chains, "name"));
        Assert.Equal(["", "8080"], Each(chains, "filter_chain_match.destination_port"));
        Assert.True(listener.IsProtected);
    }

    [Fact]
    public void Unsupported_extension_also_closes_the_plaintext_port()
    {
        Proxy = Proxy with { EnvoyExtensions = [new() { Name = "builtin/ext-authz" }] };
        Assert.Equal(["outbound_listener:127.0.0.1:15001"], Names(ResourceType.Listener));
    }
}
