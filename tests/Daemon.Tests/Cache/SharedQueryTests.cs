using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class SharedQueryTests
{
    private readonly Registry _registry = new();

    [Fact]
    public void Query_is_shared_until_the_permissions_change()
    {
        Query first = _registry.Open("1");
        Assert.Same(first, _registry.Open("1"));
        Assert.Same(first, _registry.Open(version: null));
        Assert.NotSame(first, _registry.Open("2"));
        Assert.Equal((true, true, 1, 1), (first.IsEnded, first.Stopping.IsCancellationRequested, _registry.Count, _registry.Removals));
    }

    [Fact]
    public void Query_with_unknown_permissions_is_replaced_once_they_are_known() =>
        Assert.NotSame(_registry.Open(version: null), _registry.Open("1"));

    [Fact]
    public void Second_end_changes_neither_the_error_nor_the_replacement()
    {
        Query first = _registry.Open("1");
        first.End("failed");
        Query second = _registry.Open("1");
        first.End("later");
        Assert.Equal(("failed", 1), (first.Error, _registry.Removals));
        Assert.Same(second, _registry.Open("1"));
    }

    [Fact]
    public void Shutdown_stops_present_and_later_upstreams_and_keeps_their_results_readable()
    {
        Query first = _registry.Open("1");
        _registry.Shutdown();
        Assert.Same(first, _registry.Open("1"));
        Assert.True(first.Stopping.IsCancellationRequested);
        Assert.True(_registry.Open("2").Stopping.IsCancellationRequested);
    }

    private sealed class Query() : SharedQuery<string>("key");

    private sealed class Registry : SharedQueries<string, Query>
    {
        public int Removals { get; private set; }

        public Query Open(string? version)
        {
            ResolvedToken? caller = version is null ? null : new() { Authorizer = Authorizer.AllowAll, PermissionsVersion = version };
            lock (Gate) return Find("key", caller) ?? Add(new Query(), caller);
        }

        protected override void OnRemoved(Query query) => Removals++;
    }
}
