using System.Diagnostics;
using System.Net;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs a group of the simulated clients of <c>bench</c> for <c>perf/compare</c>, which gives each client its own token, times the
/// changes itself, and starts a process per server to stay within the open file limit.
/// </summary>
/// <remarks>
/// The process prints <c>ready</c> when its clients are running. For each input line, it prints <c>waiting</c>, and then the time on the
/// system's monotonic clock, in seconds, at which the next change reached its last client. At the end of the input, it prints the number
/// of clients that lost their session or registration.
/// </remarks>
internal static class ClientGroupRun
{
    private const int Batch = 128;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    public static async Task ExecuteAsync(LoadOptions options)
    {
        string[]? tokens = options.TokensFile.Length > 0 ? await File.ReadAllLinesAsync(options.TokensFile) : null;
        await using var group = new ClientGroup(new ClientGroupSettings
        {
            Datacenter = "dc1",
            Servers = [new IPEndPoint(IPAddress.Parse(options.Host), options.Port)],
            GetToken = number => tokens?[number] ?? "",
            Tls = options.Tls,
            FirstNumber = options.FirstClient,
        });
        while (group.Count < options.Connections)
        {
            // After a failed dial, the rest of the batch dials when it registers.
            if (await group.ConnectAsync(Math.Min(Batch, options.Connections - group.Count)) is { } error)
                await Console.Error.WriteLineAsync(error);
        }

        await group.StartAsync();
        Console.WriteLine("ready");

        while (await ReadLineAsync() is not null)
        {
            Task<long[]> arrivals = Task.WhenAll(group.ExpectChange()).WaitAsync(s_timeout);
            Console.WriteLine("waiting");
            Console.WriteLine(FormattableString.Invariant($"{(double)(await arrivals).Max() / Stopwatch.Frequency:F6}"));
        }

        Console.WriteLine(await group.CountLostAsync());
    }

    /// <summary>Console input blocks its thread, so it is read outside the thread pool.</summary>
    public static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
