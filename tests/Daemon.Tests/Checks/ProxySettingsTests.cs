using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ProxySettingsTests
{
    [Theory]
    [InlineData("http", "a.test", "http://up:1")]
    [InlineData("https", "a.test", "https://low:2")]
    [InlineData("ftp", "a.test", null)]
    [InlineData("http", "localhost", null)]
    [InlineData("http", "127.1.2.3", null)]
    [InlineData("https", "::1", null)]
    [InlineData("http", "localhost.test", "http://up:1")]
    public void Scheme_selects_the_proxy_and_loopback_bypasses_it(string scheme, string host, string? proxy) => Assert.Equal(
        proxy,
        Create(("HTTP_PROXY", "up:1"), ("http_proxy", "http://low:1"), ("https_proxy", "https://low:2"), ("ALL_PROXY", "http://all:3"))
            .For(scheme, host, 80)?.ToString());

    [Theory]
    [InlineData("*", "a.test", 80, false)]
    [InlineData("a.test", "a.test", 80, false)]
    [InlineData("a.test", "b.A.test", 80, false)]
    [InlineData("a.test", "ba.test", 80, true)]
    [InlineData(".a.test", "a.test", 80, true)]
    [InlineData(".a.test", "b.a.test", 80, false)]
    [InlineData("*.a.test", "a.test", 80, true)]
    [InlineData("*.a.test", "b.a.test", 80, false)]
    [InlineData("a.test:80", "a.test", 80, false)]
    [InlineData("a.test:80", "a.test", 81, true)]
    [InlineData("x, A.TEST ,", "a.test", 80, false)]
    [InlineData("10.1.2.3", "10.1.2.3", 80, false)]
    [InlineData("10.1.2.3:81", "10.1.2.3", 80, true)]
    [InlineData("10.1.2.3/8", "10.200.0.1", 80, false)]
    [InlineData("10.0.0.0/9", "10.200.0.1", 80, true)]
    [InlineData("fd00::/8", "fd12::1", 80, false)]
    [InlineData("[fd12::1]:80", "fd12::1", 80, false)]
    [InlineData("10.0.0.0/8", "a.test", 80, true)]
    [InlineData("10.", "10.1.2.3", 80, true)]
    [InlineData(":80", "a.test", 80, true)]
    [InlineData("", "a.test", 80, true)]
    public void No_proxy_matches_names_addresses_and_networks(string exceptions, string host, int port, bool proxied) =>
        Assert.Equal(proxied, Create(("http_proxy", "p"), ("no_proxy", exceptions)).For("http", host, port) is not null);

    [Fact]
    public void Http_proxy_is_not_trusted_in_a_CGI_environment()
    {
        ProxySettings settings = Create(("HTTP_PROXY", "http://p"), ("HTTPS_PROXY", "http://p"), ("REQUEST_METHOD", "GET"));
        Assert.Contains("CGI", Assert.Throws<DialException>(() => settings.For("http", "a.test", 80)).Message, StringComparison.Ordinal);
        Assert.NotNull(settings.For("https", "a.test", 443));
    }

    private static ProxySettings Create(params (string Name, string Value)[] variables) =>
        new(name => variables.FirstOrDefault(variable => variable.Name == name).Value);
}
