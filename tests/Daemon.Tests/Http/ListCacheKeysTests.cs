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
            GetKey(static _ => { }), GetKey(static request => request.Token = "a"), GetKey(static request => request.Datacenter = "a"),
            GetKey(static request => request.Filter = "a"), GetKey(static request => request.Connect = true),
            GetKey(static request => request.Source = new QuerySource("", "", "a", "")),
            GetKey(static request => (request.ServiceTags, request.TagFilter) = (["a"], true)),
        ];
        Assert.All(keys, Assert.NotNull);
        Assert.Equal(keys.Length, keys.Distinct().Count());
        Assert.Equal(keys[1], GetKey(static request => request.Token = "a"));
    }

    [Fact]
    public void Rows_filtered_per_request_are_not_cached()
    {
        Assert.Null(GetKey(static request => (request.Filter, request.UseCache) = ("a", false)));
        Assert.Equal("web", GetKey(static request => request.UseCache = false));
    }

    private static string? GetKey(Action<ServiceSpecificRequest> set)
    {
        var request = new ServiceSpecificRequest { ServiceName = "web", UseCache = true };
        set(request);
        return ListCacheKeys.ForInstances(request);
    }
}
