using System.Text;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class IneffectiveValuesTests
{
    [Theory]
    [InlineData("http-route", """ "Hostnames":["https://shop.example.com/"] """, "no request has the host name \"https://shop")]
    [InlineData("api-gateway", """ "Listeners":[{"Name":"a","Hostname":"a b"}] """, "no request has the host name \"a b\"")]
    [InlineData("http-route", """ "Rules":[{"Filters":{"RetryFilter":{"RetryOn":["5xx","bogus"]}}}] """, "retry condition \"bogus\"")]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["10.0.0.0/8"],"Port":443} """, "ignore the address \"10.0.0.0/8\"")]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["a.example:443"],"Port":443} """, "ignore the address")]
    [InlineData("jwt-provider", """ "JSONWebKeySet":{"Local":{"Filename":"/keys"}} """, "none of its tokens, because it has no Issuer")]
    [InlineData("file-system-certificate", """ "Certificate":"/a.crt","PrivateKey":"-----BEGIN secret" """, "must both be paths")]
    public void Value_without_its_intended_effect_is_named(string kind, string fields, string expected)
    {
        string warning = Assert.Single(Find(kind, fields));
        Assert.StartsWith($"config entry {kind}/shop: ", warning, StringComparison.Ordinal);
        Assert.Contains(expected, warning, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http-route", """ "Hostnames":["*.example.com"],"Rules":[{"Filters":{"RetryFilter":{"RetryOn":["5xx"]}}}] """)]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["192.0.2.1","2001:db8::1","a.example"],"Port":443} """)]
    [InlineData("jwt-provider", """ "Issuer":"sso","JSONWebKeySet":{"Local":{"Filename":"/keys"}} """)]
    [InlineData("file-system-certificate", """ "Certificate":"/a.crt","PrivateKey":"/a.key" """)]
    public void Valid_entry_has_no_warning(string kind, string fields) => Assert.Empty(Find(kind, fields));

    private static IEnumerable<string> Find(string kind, string fields)
    {
        byte[] json = Encoding.UTF8.GetBytes($$"""{"Kind":"{{kind}}","Name":"shop",{{fields}}}""");
        Assert.True(ConfigEntryInput.TryRead(json, out IConfigEntry? entry, out string error), error);
        return IneffectiveValues.Find(entry);
    }
}
