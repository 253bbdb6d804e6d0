using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>Repeats each of the <see cref="HeavyRequests"/> while other clients read a key, and prints the latency of those reads.</summary>
internal static class StallRun
{
    private const int Readers = 4;
    private const double TargetMilliseconds = 50;

    private static readonly TimeSpan s_readInterval = TimeSpan.FromMilliseconds(5);

    /// <returns>Whether every scenario met the target and got the expected responses.</returns>
    public static async Task<bool> ExecuteAsync(LoadOptions options)
    {
        using HttpClient client = CreateClient(options);
        foreach ((string target, byte[] body) in HeavyRequests.CreateData())
        {
            using var content = new ByteArrayContent(body);
            using HttpResponseMessage response = await client.PutAsync(new Uri(target, UriKind.Relative), content);
            response.EnsureSuccessStatusCode();
        }

        Console.WriteLine("| request | count | mean ms | status | key reads: p50 ms | p99 ms | max ms |\n|---|---|---|---|---|---|---|");
        bool passed = true;
        foreach (HeavyRequest request in HeavyRequests.CreateAll()) passed &= await MeasureAsync(options, client, request);
        Console.WriteLine(passed ? $"Every p99 is under {TargetMilliseconds} ms." : "FAILED: see the marked rows.");
        return passed;
    }

    private static async Task<bool> MeasureAsync(LoadOptions options, HttpClient client, HeavyRequest request)
    {
        using var done = new CancellationTokenSource();
        Task<List<double>>[] readers = [.. Enumerable.Range(0, Readers).Select(_ => RunOnOwnThread(() => ReadKeys(options, done.Token)))];
        long start = Stopwatch.GetTimestamp();
        List<int>[] senders = await Task.WhenAll(
            Enumerable.Range(0, options.Streams).Select(_ => RunOnOwnThread(() => Repeat(client, request, options.Duration))));
        double elapsed = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        await done.CancelAsync();
        double[] latencies = [.. (await Task.WhenAll(readers)).SelectMany(static each => each).Order()];
        int[] statuses = [.. senders.SelectMany(static each => each)];
        double p99 = latencies[(int)(latencies.Length * 0.99)];
        bool passed = p99 < TargetMilliseconds && statuses.All(request.Statuses.Contains);
        Console.WriteLine(FormattableString.Invariant(
            $"| {request.Name} | {statuses.Length} | {elapsed * options.Streams / statuses.Length:F1} | {string.Join(' ', statuses.Distinct())} ")
            + FormattableString.Invariant($"| {latencies[latencies.Length / 2]:F1} | {p99:F1} | {latencies[^1]:F1} |{(passed ? "" : " FAILED")}"));
        return passed;
    }

    private static List<int> Repeat(HttpClient client, HeavyRequest heavy, TimeSpan duration)
    {
        List<int> statuses = [];
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < duration;)
        {
            var address = new Uri($"http://{client.BaseAddress!.Authority}{heavy.Target(statuses.Count)}", asWritten);
            using var request = new HttpRequestMessage(heavy.Body is null ? HttpMethod.Get : HttpMethod.Put, address);
            if (heavy.Body is not null) request.Content = new ByteArrayContent(heavy.Body);
            if (heavy.AcceptsGzip) request.Headers.Add("Accept-Encoding", "gzip");
            using HttpResponseMessage response = client.Send(request, HttpCompletionOption.ResponseHeadersRead);
            response.Content.ReadAsStream().CopyTo(Stream.Null);
            statuses.Add((int)response.StatusCode);
        }

        return statuses;
    }

    /// <summary>
    /// Reads on a fixed schedule and measures from the scheduled time. A stall then counts for every read that it delays; otherwise it
    /// would be one sample, which the p99 hides.
    /// </summary>
    private static List<double> ReadKeys(LoadOptions options, CancellationToken done)
    {
        using HttpClient client = CreateClient(options);
        List<double> latencies = [];
        var clock = Stopwatch.StartNew();
        for (TimeSpan due = TimeSpan.Zero; !done.IsCancellationRequested || due < clock.Elapsed; due += s_readInterval)
        {
            if (due - clock.Elapsed is { Ticks: > 0 } early) Thread.Sleep((int)Math.Ceiling(early.TotalMilliseconds));
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/kv/{Requests.Key}");
            using HttpResponseMessage response = client.Send(request, CancellationToken.None);
            response.EnsureSuccessStatusCode();
            latencies.Add((clock.Elapsed - due).TotalMilliseconds);
        }

        return latencies;
    }

    private static HttpClient CreateClient(LoadOptions options)
    {
        var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{options.Host}:{options.Port}") };
        if (options.Token.Length > 0) client.DefaultRequestHeaders.Add("X-Consul-Token", options.Token);
        return client;
    }

    private static Task<T> RunOnOwnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
