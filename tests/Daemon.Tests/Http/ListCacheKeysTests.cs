using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Tests which requests for a service's instances may share an encoded response.</summary>
public sealed class ListCacheKeysTests
{
    [Fact]
    public void Cache_key_includes_every_parameter_that_selects_rows()
    {
        string?[] keys =
        [
            KeyOf(static _ => { }), KeyOf(static request => request.Token = "a"), KeyOf(static request => request.Datacenter = "a"),
            KeyOf(static request => request.Filter = "a"), KeyOf(static request => request.Connect = true),
            KeyOf(static request => request.Source = new QuerySource("", "", "a", "")),
            KeyOf(static request => (request.ServiceTags, request.TagFilter) = (["a"], true)),
        ];
        Assert.All(keys, Assert.NotNull);
        Assert.Equal(keys.Length, keys.Distinct().Count());
        Assert.Equal(keys[1], KeyOf(static request => request.Token = "a"));
    }

    [Fact]
    public void Rows_filtered_per_request_are_not_cached()
    {
        Assert.Null(KeyOf(static request => (request.Filter, request.UseCache) = ("a", false)));
        Assert.Equal("web", KeyOf(static request => request.UseCache = false));
    }

    private static string? KeyOf(Action<ServiceSpecificRequest> set)
    {
        var request = new ServiceSpecificRequest { ServiceName = "web", UseCache = true };
        set(request);
        return ListCacheKeys.ForInstances(request);
    }
}
