using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Tests.AutoJoin;

public sealed class JoinEntryTests
{
    [Theory]
    [InlineData("provider=aws tag_value=a", "a")]
    [InlineData("  provider = aws   tag_value =  a unknown=1 ", "a")]
    [InlineData("""provider=aws tag_value="a b=c" """, "a b=c")]
    [InlineData("""provider=aws "tag_value"="\"\\\t\x41\u00e9" """, "\"\\\tAé")]
    [InlineData("""provider=aws tag_value='a'\n""", """'a'\n""")]
    [InlineData("""provider=aws tag_value="" """, "")]
    public void Settings_are_parsed(string text, string value)
    {
        JoinEntry entry = JoinEntry.Parse(text)!;
        Assert.Equal((null, "aws", value), (entry.Error, entry.Provider, entry["tag_value"]));
    }

    [Theory]
    [InlineData("provider=aws region=a region=b", "region: duplicate key")]
    [InlineData("provider=aws region", "region: missing '='")]
    [InlineData("provider=aws region=", "region: missing value")]
    [InlineData("provider=aws region==a", "region: missing value")]
    [InlineData("provider=aws region=\"a", "region: unbalanced quotes")]
    [InlineData("provider=aws region=\"a\\", "region: unterminated escape sequence")]
    [InlineData("provider=aws region=\"\\q\"", "region: invalid syntax")]
    [InlineData("provider=k8s label_selector=a=b", "label_selector: - equals in key's value, enclosing double-quote needed label_selector=\"value-with-=-symbol\"")]
    [InlineData("provider=aws secret_access_key=two words", "missing '='")]
    [InlineData("region=a", "no provider")]
    [InlineData("provider=hcloud", "unknown provider hcloud")]
    [InlineData("provider=\"aws secret_access_key=s\"", "unknown provider hidden")]
    [InlineData("provider=mdns", "provider mdns is not supported, write addresses or a DNS name instead")]
    [InlineData("exec= ", "exec: missing value")]
    public void Invalid_entry_has_an_error(string text, string error) => Assert.Equal($"discover: {error}", JoinEntry.Parse(text)!.Error);

    [Fact]
    public void Exec_takes_precedence_over_provider()
    {
        JoinEntry entry = JoinEntry.Parse("exec=discover  addrs\tprovider=aws")!;
        Assert.Equal((null, "exec"), (entry.Error, entry.Provider));
        Assert.Equal(["discover", "addrs", "provider=aws"], entry.Command);
    }

    [Fact]
    public void Plain_address_is_not_an_entry() => Assert.Null(JoinEntry.Parse("n1/consul.example.test:8301"));

    [Theory]
    [InlineData("exec=/bin/echo 127.0.0.1")]
    [InlineData("provider=k8s")]
    public async Task Single_join_does_not_resolve_entries(string text)
    {
        var addresses = new JoinAddresses(static () => 8301, static (host, _) => throw new InvalidOperationException(host));
        ResolvedJoin resolved = Assert.Single(await addresses.ResolveAsync([text], CancellationToken.None));
        Assert.Empty(resolved.Addresses);
        Assert.EndsWith("use it in retry_join or retry_join_wan", resolved.Error, StringComparison.Ordinal);
    }
}
