using System.IO.Pipelines;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Tests.Yamux;

[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
public sealed class SerialAllocationTests;

/// <summary>
/// Checks that steady-state traffic allocates nothing. Both sides run inline on the test thread, so its allocation counter covers both.
/// </summary>
[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    private const int Warmup = 200;
    private const int Calls = 2000;

    [Fact]
    public async Task Small_request_and_reply_allocate_nothing()
    {
        long bytes = await MeasureAsync(requestBytes: 60, responseBytes: 40);
        Assert.Equal(0, bytes);
    }

    [Fact]
    public async Task Call_of_several_blocks_allocates_nothing()
    {
        long bytes = await MeasureAsync(requestBytes: 100, responseBytes: 20_000);
        Assert.Equal(0, bytes);
    }

    private static async Task<long> MeasureAsync(int requestBytes, int responseBytes)
    {
        long allocated = -1;

        // The test's own synchronization context would move continuations to other threads.
        await Task.Run(async () =>
        {
            await using var pair = new SessionPair(stream => _ = HandleAsync(stream, requestBytes, new byte[responseBytes]));
            pair.Monitor.IsOff = true;
            pair.Client.TryOpenStream(out YamuxStream? stream);
            byte[] request = new byte[requestBytes];
            Call(Warmup);
            allocated = Allocations.Least(() => Call(Calls));
            stream!.Release();

            void Call(int count) => Assert.True(CallAsync(stream!, request, responseBytes, count).IsCompletedSuccessfully, "everything runs inline");
        });
        return allocated;
    }

    private static async Task CallAsync(YamuxStream stream, byte[] request, int responseBytes, int count)
    {
        for (int call = 0; call < count; call++)
        {
            await stream.Output.WriteAsync(request).ConfigureAwait(false);
            await TakeAsync(stream.Input, responseBytes).ConfigureAwait(false);
        }
    }

    private static async Task HandleAsync(YamuxStream stream, int requestBytes, byte[] response)
    {
        while (await TakeAsync(stream.Input, requestBytes).ConfigureAwait(false))
            await stream.Output.WriteAsync(response).ConfigureAwait(false);
        stream.Close();
        stream.Release();
    }

    [System.Runtime.CompilerServices.AsyncMethodBuilder(typeof(System.Runtime.CompilerServices.PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<bool> TakeAsync(PipeReader input, int count)
    {
        while (true)
        {
            ReadResult result = await input.ReadAsync().ConfigureAwait(false);
            if (result.Buffer.Length >= count)
            {
                input.AdvanceTo(result.Buffer.GetPosition(count));
                return true;
            }

            input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (result.IsCompleted) return false;
        }
    }
}
