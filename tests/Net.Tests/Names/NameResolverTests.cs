using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Net.Tests.Names;

/// <summary>
/// Checks that lookups use a bounded number of threads and that hanging lookups do not delay the others. Uses a fake name server.
/// </summary>
public sealed class NameResolverTests : IDisposable
{
    private const int Threads = 8;
    private static readonly NameLookupResult s_found = new([IPAddress.Parse("10.0.0.1")], null);

    /// <summary>Set to unblock the hanging lookups.</summary>
    private readonly ManualResetEventSlim _responses = new();
    private readonly ConcurrentQueue<string> _requests = [];
    private readonly NameResolver _resolver;

    public NameResolverTests() =>
        _resolver = new NameResolver("test", Threads, Find) { SlowAfter = Until.Deadline, Limit = Until.Deadline };

    public void Dispose() => _responses.Set();

    [Fact]
    public async Task IP_literals_need_no_lookup()
    {
        Assert.Equal([IPAddress.Parse("10.1.2.3")], (await _resolver.ResolveAsync("10.1.2.3", default)).Addresses);
        Assert.Equal([IPAddress.IPv6Loopback], (await _resolver.ResolveAsync("::1", default)).Addresses);
        Assert.Equal("lookup : no such host", (await _resolver.ResolveAsync("", default)).Error);
        Assert.Empty(_requests);
    }

    [Fact]
    public async Task Concurrent_lookups_of_a_name_are_coalesced()
    {
        Task<NameLookupResult>[] calls = [.. Enumerable.Range(0, 50).Select(_ => Resolve("dead"))];
        _responses.Set();
        Assert.All(await Task.WhenAll(calls), result => Assert.Same(s_found.Addresses, result.Addresses));
        Assert.Equal(["dead"], _requests);
        await Resolve("dead");
        Assert.Equal(2, _requests.Count);
    }

    [Fact]
    public async Task Hanging_lookups_do_not_starve_names_known_to_be_fast()
    {
        await Resolve("quick");
        Task<NameLookupResult>[] dead = [.. Enumerable.Range(0, 100).Select(n => Resolve($"dead{n}"))];
        for (int i = 0; i < 20; i++) Assert.Null((await Resolve("quick")).Error);
        Assert.DoesNotContain(dead, static call => call.IsCompleted);
        _responses.Set();
        await Task.WhenAll(dead);
    }

    [Fact]
    public async Task Slow_names_use_at_most_half_of_the_threads()
    {
        // Every previously resolved name is classified as slow, even if its lookup took less than one tick.
        var resolver = new NameResolver("test", Threads, Find) { SlowAfter = TimeSpan.MinValue, Limit = Until.Deadline };
        _responses.Set();
        await DeadAsync();
        _responses.Reset();
        _requests.Clear();
        Task dead = DeadAsync();
        for (int i = 0; i < 20; i++) Assert.Null((await resolver.ResolveAsync($"new{i}", default)).Error);
        await Until.True(() => Dead() == Threads / 2, "the slow names have fewer threads than they may");
        _responses.Set();
        await dead;

        Task DeadAsync() => Task.WhenAll(Enumerable.Range(0, Threads).Select(n => resolver.ResolveAsync($"dead{n}", default).AsTask()));
        int Dead() => _requests.Count(static name => name.StartsWith("dead", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Canceled_queued_lookup_is_skipped()
    {
        Task<NameLookupResult>[] dead = [.. Enumerable.Range(0, Threads).Select(n => Resolve($"dead{n}"))];
        using var cancellation = new CancellationTokenSource();
        Task<NameLookupResult> waiting = _resolver.ResolveAsync("waits", cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        _responses.Set();
        await Task.WhenAll(dead);
        Assert.DoesNotContain("waits", _requests);
    }

    [Fact]
    public async Task Hanging_lookup_times_out()
    {
        var resolver = new NameResolver("test", Threads, Find) { Limit = TimeSpan.FromMilliseconds(20) };
        Assert.Equal("lookup dead: i/o timeout", (await resolver.ResolveAsync("dead", default)).Error);
    }

    [Fact]
    public async Task Lookups_beyond_the_queue_limit_are_rejected()
    {
        Task<NameLookupResult>[] dead = [.. Enumerable.Range(0, NameResolver.WaitingMax + Threads - 1).Select(n => Resolve($"dead{n}"))];
        Assert.Equal("lookup late: too many names are being looked up", (await Resolve("late")).Error);
        _responses.Set();
        Assert.All(await Task.WhenAll(dead), static result => Assert.Null(result.Error));
        Assert.Null((await Resolve("late")).Error);
    }

    [Theory]
    [InlineData("name.invalid")]
    [InlineData("a b")]
    [InlineData("x..y")]
    public async Task Unknown_host_error_names_the_host(string host) =>
        Assert.StartsWith($"lookup {host}: ", (await NameResolver.Cluster.ResolveAsync(host, default)).Error, StringComparison.Ordinal);

    [Fact]
    public async Task System_resolver_resolves_localhost()
    {
        NameLookupResult result = await NameResolver.Cluster.ResolveAsync("localhost", default);
        Assert.NotEmpty(result.Addresses);
        Assert.All(result.Addresses, static address => Assert.True(IPAddress.IsLoopback(address)));
        Assert.Equal("lookup " + new string('a', 300) + ": no such host", (await NameResolver.Cluster.ResolveAsync(new string('a', 300), default)).Error);
    }

    private Task<NameLookupResult> Resolve(string host) => _resolver.ResolveAsync(host, default).AsTask();

    private NameLookupResult Find(string host)
    {
        _requests.Enqueue(host);
        if (host.StartsWith("dead", StringComparison.Ordinal)) _responses.Wait();
        return s_found;
    }
}
