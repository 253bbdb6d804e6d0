using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Filter;

public sealed class FilterRunnerTests
{
    private const string Slow = @"`(\w+\s*){1,300}error`";

    private static readonly HealthCheck s_check = new() { Output = string.Concat(Enumerable.Repeat("all is well ", 40)) };

    [Theory]
    [InlineData("Output matches " + Slow)]
    [InlineData("Output not matches " + Slow)]
    public async Task Time_limit_covers_all_rows_and_is_an_error(string filter)
    {
        HealthCheck[] rows = [.. Enumerable.Repeat(s_check, 100_000)];

        RpcResult<IReadOnlyList<HealthCheck>> result = await FilterRunner.SelectAsync(rows, Compile(filter));

        Assert.StartsWith("Filter evaluation exceeded the time limit of 2s", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Expensive_filter_finishes_on_the_filter_queue()
    {
        Predicate<HealthCheck> test = Compile(@"Output matches `(\w+\s*){1,10}error`");

        // The first attempt loops until it is aborted and moved to the filter queue.
        RpcResult<bool> result = await FilterRunner.RunAsync(test, static test =>
        {
            while (!HeavyWorkQueue.Filters.IsCurrent) test(s_check);
            return !test(s_check);
        });

        Assert.Null(result.Error);
        Assert.True(result.Value);
    }

    [Fact]
    public async Task Large_pattern_is_compiled_on_the_filter_queue()
    {
        Predicate<HealthCheck> test = Compile($"Output matches `^{Guid.NewGuid()}{string.Concat(Enumerable.Repeat("a{1000}", 20))}`");

        RpcResult<bool> result = await FilterRunner.RunAsync(test, static test => !test(s_check) && HeavyWorkQueue.Filters.IsCurrent);

        Assert.True(result.Value);
    }

    [Fact]
    public void Cheap_filter_completes_synchronously() =>
        // An attempt whose thread is preempted moves to the queue, so only one of several attempts has to complete synchronously.
        Assert.Contains(Enumerable.Range(0, 20), static _ =>
            FilterRunner.SelectAsync([s_check], Compile("Output matches `^all`")).AsTask().IsCompletedSuccessfully);

    [Theory]
    [InlineData(0)]
    [InlineData(1022)]
    [InlineData(1024)]
    [InlineData(5000)]
    public void Substring_is_found_across_search_windows(int offset)
    {
        Predicate<HealthCheck> test = Compile("Output contains needle");

        Assert.True(test(new HealthCheck { Output = new string('.', 5000).Insert(offset, "needle") }));
        Assert.False(test(new HealthCheck { Output = new string('.', 5000).Insert(offset, "needl") }));
    }

    private static Predicate<HealthCheck> Compile(string text)
    {
        Assert.True(FilterExpression.TryCompile(text, FilterSelectors.HealthCheck, out Predicate<HealthCheck>? test, out string error), error);
        return test!;
    }
}
