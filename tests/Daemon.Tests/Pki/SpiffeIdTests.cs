using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Daemon.Tests.Pki;

public sealed class SpiffeIdTests
{
    private const string Domain = "11111111-2222-3333-4444-555555555555.consul";

    public static TheoryData<string, SpiffeId> Ids => new()
    {
        { $"spiffe://{Domain}/ns/default/dc/dc1/svc/web", new SpiffeService(Domain, "dc1", "web") },
        { $"spiffe://{Domain}/ns/other/dc/dc1/svc/web", new SpiffeService(Domain, "other", "dc1", "web") },
        { $"spiffe://{Domain}/ns/default/dc/dc1/svc/we%20b", new SpiffeService(Domain, "dc1", "we b") },
        { $"spiffe://{Domain}/ns/default/dc/dc1/svc/b%C3%BCro", new SpiffeService(Domain, "dc1", "büro") },
        { $"spiffe://{Domain}/agent/client/dc/dc1/id/node-1", new SpiffeAgent(Domain, "dc1", "node-1") },
        { $"spiffe://{Domain}", new SpiffeSigning("11111111-2222-3333-4444-555555555555") },
    };

    [Theory, MemberData(nameof(Ids))]
    public void Uri_is_read_and_written(string uri, SpiffeId id)
    {
        Assert.True(SpiffeId.TryParse(uri, out SpiffeId? read, out string? error), error);
        Assert.Equal(id, read);
        Assert.Equal(uri, id.ToString());
    }

    [Fact]
    public void Escaped_slash_belongs_to_the_name()
    {
        Assert.True(SpiffeId.TryParse($"spiffe://{Domain}/ns/default/dc/dc1/svc/a%2Fb", out SpiffeId? id, out _));
        Assert.Equal("a/b", Assert.IsType<SpiffeService>(id).Service);
    }

    [Theory]
    [InlineData("", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData("web", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData("https://a.consul/ns/default/dc/dc1/svc/web", "SPIFFE ID must have 'spiffe' scheme")]
    [InlineData("spiffe://a.consul/", "SPIFFE ID is not in the expected format: spiffe://a.consul/")]
    [InlineData("spiffe://consul", "SPIFFE ID is not in the expected format: spiffe://consul")]
    [InlineData("spiffe://a.consul/ns/default/dc/dc1/svc/", "SPIFFE ID is not in the expected format: spiffe://a.consul/ns/default/dc/dc1/svc/")]
    [InlineData("spiffe://a.consul/ns/default/dc/dc1/svc/a/b", "SPIFFE ID is not in the expected format: spiffe://a.consul/ns/default/dc/dc1/svc/a/b")]
    [InlineData("spiffe://a.consul/ns/default/dc/dc1/svc/%zz", "parse \"spiffe://a.consul/ns/default/dc/dc1/svc/%zz\": invalid URL escape \"%zz\"")]
    public void Invalid_uris_are_rejected(string uri, string expected)
    {
        Assert.False(SpiffeId.TryParse(uri, out _, out string? error));
        Assert.Equal(expected, error);
    }

    [Fact]
    public void Service_comparison_ignores_case_and_trust_domain() =>
        Assert.True(new SpiffeService("a.consul", "dc1", "web").IsSameService(new SpiffeService("b.consul", "dc1", "Web")));

    [Theory]
    [InlineData("web", "web.svc.default.11111111.consul")]
    [InlineData("Web_2.x", "web2x.svc.default.11111111.consul")]
    [InlineData("a123456789b123456789c123456789d123456789e", "a123456789b123456789c123456789d12345.svc.default.11111111.consul")]
    public void Common_name_of_a_service_fits_into_a_certificate(string service, string expected)
    {
        string? name = CommonNames.Read(new SpiffeService(Domain, "dc1", service));
        Assert.Equal(expected, name);
        Assert.InRange(name!.Length, 1, 64);
    }

    [Fact]
    public void Common_names_of_agents_and_cas()
    {
        Assert.Equal("clenc.agnt.11111111.consul", CommonNames.Read(new SpiffeAgent(Domain, "dc1", "cl-enc")));
        Assert.Equal("pri-ab12.consul.ca.11111111.consul", CommonNames.ForCa("consul", "ab12", Domain, isPrimary: true));
        Assert.Matches("^[0-9a-z]{8}$", CommonNames.NewUnique());
    }
}
