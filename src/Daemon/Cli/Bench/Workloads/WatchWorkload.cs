using System.Diagnostics;
using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Each connection runs a blocking query on the same key.</summary>
internal sealed class WatchWorkload(BenchTarget target, BenchData data) : FanOutWorkload(target, data)
{
    public const string Watchers = "watchers";

    public override string Title => "watching one key";

    public override string Unit => Watchers;

    protected override bool WritesKeys => true;

    public override async Task<BenchResult> MeasureAsync(long load, BenchTally tally)
    {
        Activity = "connecting";
        Channels.Shrink((int)load);
        await Channels.GrowAsync((int)load, Target.Interrupted);
        return await MeasureChangesAsync((int)load, tally);
    }

    protected override Task CreateDataAsync() => Requests.WriteFirstKeyAsync();

    protected override Task ChangeAsync(long version) => Requests.WriteFirstKeyAsync(version);

    protected override async Task<Task<long?>[]> ExpectChangeAsync(BenchTally tally, CancellationToken cancellation)
    {
        Reply current = await Target.GetAsync(BenchTarget.GetKeyPath(Data.FirstKey));
        BenchTarget.Parse(current, "read the watched key", static _ => "");
        byte[] query = Requests.EncodeKeyRead(new QueryText().Add("index", $"{current.Index}"));
        return [.. Channels.All.Select(WatchAsync)];

        async Task<long?> WatchAsync(HttpChannel channel)
        {
            try
            {
                string? rejection;
                while ((rejection = await channel.ExchangeAsync(query, needsResult: false, cancellation)) is null)
                {
                    if (channel.LastResponse.Index > current.Index) return Stopwatch.GetTimestamp();
                }

                tally.AddFailure(rejection);
            }
            catch (Exception ex) when (ex is IOException or SocketException)
            {
                tally.AddFailure(ex.Message);
            }

            return null;
        }
    }
}
