using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit.Sdk;

namespace Consul.Fast.Net.Tests;

public sealed class InvariantTests
{
    [Fact]
    public void Check_that_holds_neither_formats_its_message_nor_allocates()
    {
        ulong evaluated = 0;
        CheckOrder(0);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (ulong index = 1; index < 100; index++) CheckOrder(index);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal(0UL, evaluated);

        void CheckOrder(ulong index) => Invariant.Check(index < 100, $"entry {index} follows {++evaluated}");
    }

    [Fact]
    public async Task Violation_aborts_the_process_even_under_a_supervisor()
    {
        TrueException aborted = await Assert.ThrowsAsync<TrueException>(static () => OwnProcess.RunAsync(static () =>
        {
            ulong runs = 0;
            // A restarted loop would pass the check, and the process would exit normally.
            return BackgroundTask.SuperviseAsync("test", RunAsync, TimeProvider.System, NullLogger.Instance, CancellationToken.None);

            Task RunAsync(CancellationToken stop)
            {
                Invariant.Check(++runs > 1, $"run {runs} is broken");
                return Task.CompletedTask;
            }
        }));

        Assert.Contains("invariant violated: run 1 is broken", aborted.Message, StringComparison.Ordinal);
    }
}
