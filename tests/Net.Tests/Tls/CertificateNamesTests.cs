using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Tests.Tls;

public sealed class CertificateNamesTests
{
    [Theory]
    [InlineData("server.dc1.consul", true)]
    [InlineData("SERVER.DC1.Consul", true)]
    [InlineData("*.dc1.consul", true)]
    [InlineData("server.dc2.consul", false)]
    [InlineData("node.server.dc1.consul", false)]
    [InlineData("*.server.dc1.consul", false)]
    [InlineData("*.consul", false)]
    [InlineData("*", false)]
    [InlineData("*.*.consul", false)]
    [InlineData("s*.dc1.consul", false)]
    [InlineData("server.*.consul", false)]
    [InlineData("server.dc1.consul.", false)]
    [InlineData("", false)]
    public void Names_match_in_full_and_a_wildcard_covers_only_the_first_label(string pattern, bool matches) =>
        Assert.Equal(matches, CertificateNames.Matches([pattern], "server.dc1.consul"));

    [Fact]
    public void Only_subject_alternative_names_are_used()
    {
        using var ca = new TestCa();
        using X509Certificate2 named = ca.Issue("server.dc1.consul", ["a.b", "c.d"]);
        using X509Certificate2 bare = ca.Issue("server.dc1.consul", []);
        Assert.Equal(["a.b", "c.d"], CertificateNames.Read(named));
        Assert.Empty(CertificateNames.Read(bare));
    }

    [Theory]
    [InlineData("consul.", "server.dc1.consul")]
    [InlineData("consul", "server.dc1.consul")]
    [InlineData("corp.example.", "server.dc1.corp.example")]
    public void The_name_of_a_server_has_no_trailing_dot(string domain, string name) =>
        Assert.Equal(name, new TlsSettings { Domain = domain }.ServerName("dc1"));
}
