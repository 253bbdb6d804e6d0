using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs many blocking queries on one large prefix, and changes one key per round. Compares the ordinary query, which returns the whole
/// prefix, with the delta form.
/// </summary>
internal static class PrefixRun
{
    private const string Prefix = "load/prefix/";
    private const int Keys = 10_000;
    private const int KeysPerTransaction = 50;

    /// <summary>The delay between the last query of a round and the change, so that the queries are parked.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromMilliseconds(500);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        string target = $"/v1/kv/{Prefix}?recurse{(options.Work == Work.Changes ? "&changes" : "")}&wait=10m";
        using BenchConnection writer = await HttpConnection.OpenAsync(options);
        await FillAsync(writer, options.ValueBytes);
        ulong index = (await writer.AskAsync(Requests.Get(target))).Index, previous = index;
        var watchers = new BenchConnection[options.Connections];
        for (int i = 0; i < watchers.Length; i++) watchers[i] = await HttpConnection.OpenAsync(options);
        var meter = new Meter(options);
        var recorder = new Recorder();
        for (int round = 0; round < options.Rounds; round++)
        {
            byte[] query = Requests.Get($"{target}&index={index}");
            foreach (BenchConnection watcher in watchers) await watcher.SendAsync(query, default);
            await Task.Delay(s_settle);
            long begin = Stopwatch.GetTimestamp();
            await writer.AskAsync(Requests.Put($"/v1/kv/{Prefix}{round % Keys:D5}?flags={round + 1}", options.ValueBytes));
            previous = index;
            foreach (BenchConnection watcher in watchers)
            {
                (int status, index, _) = await watcher.ReceiveAsync(default);
                recorder.Add(begin, status == 200 && index > previous);
            }
        }

        LoadReport report = meter.Report(recorder);
        foreach (BenchConnection watcher in watchers) watcher.Dispose();
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("X-Consul-Token", options.Token);
        byte[] last = await http.GetByteArrayAsync(new Uri($"http://{options.Host}:{options.Port}{target}&index={previous}"));
        return report with { AnswerBytes = last.Length };
    }

    private static async Task FillAsync(BenchConnection writer, int valueBytes)
    {
        string value = Convert.ToBase64String(Requests.Value(valueBytes));
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(KeysPerTransaction))
        {
            IEnumerable<string> ops = keys.Select(key => $$$"""{"KV":{"Verb":"set","Key":"{{{Prefix}}}{{{key:D5}}}","Value":"{{{value}}}"}}""");
            await writer.AskAsync(Requests.Put("/v1/txn", $"[{string.Join(',', ops)}]"));
        }
    }
}
