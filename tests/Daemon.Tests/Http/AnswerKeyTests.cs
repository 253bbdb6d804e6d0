using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Which requests for the instances of a service may share a written answer.</summary>
public sealed class AnswerKeyTests
{
    [Fact]
    public void Kept_answers_are_told_apart_by_all_that_picks_their_rows()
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
    public void Rows_picked_anew_each_time_are_not_worth_keeping()
    {
        Assert.Null(KeyOf(static request => (request.Filter, request.UseCache) = ("a", false)));
        Assert.Equal("web", KeyOf(static request => request.UseCache = false));
    }

    private static string? KeyOf(Action<ServiceSpecificRequest> set)
    {
        var request = new ServiceSpecificRequest { ServiceName = "web", UseCache = true };
        set(request);
        return ReadAnswers.KeyOf(request);
    }
}
