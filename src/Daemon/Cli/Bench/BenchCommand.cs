using System.Globalization;
using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary><c>consul bench</c>: measures the throughput and latency of any agent that implements the Consul HTTP API.</summary>
internal sealed class BenchCommand : ClientCommand
{
    /// <summary>
    /// The number of distinct writes that a connection cycles through. Each must change its key, because a no-op write may bypass the Raft
    /// log.
    /// </summary>
    private const int WritesInTurn = 200;

    private const int KeysPerConnection = 100;
    private const int ConnectionsMax = 10_000;

    private readonly Flag<string> _work;
    private readonly Flag<string> _path;
    private readonly Flag<long> _connections;
    private readonly Flag<long> _duration;
    private readonly Flag<long> _rate;
    private readonly Flag<long> _valueSize;
    private readonly Flag<List<string>> _processes;
    private readonly Flag<string> _format;
    private readonly Flag<string> _chart;

    public BenchCommand()
        : base(ClientFlagSets.Server)
    {
        _work = Flags.String("work", "The workload: get (read one key), put (write keys), or path (read -path).", "get");
        _path = Flags.String("path", "The API path to read with -work=path, such as /v1/health/service/web?passing.");
        _connections = Flags.Int("connections", "Number of connections, each with one request in flight.", 64);
        _duration = Flags.Duration("duration", "Duration of the benchmark.", 10_000_000_000);
        _rate = Flags.Int("rate", "Total requests per second across all connections. Unlimited by default.");
        _valueSize = Flags.Int("value-size", "Size of each value in bytes.", 512);
        _processes = Flags.Strings("pid", "Process `id` of a local server whose CPU time and memory to report. May be repeated.");
        _format = Flags.String("format", "Output format {pretty|json}.", "pretty");
        _chart = Flags.String("chart", "Also write an SVG latency chart to this `file`.");
    }

    public override string Name => "bench";

    public override string Synopsis => "Measures an agent's throughput and latency";

    protected override string Usage => """
        Usage: consul-fast bench [options]

          Measures an agent's request throughput and latency. Test keys are written
          under "bench-" plus a random suffix, and are deleted afterwards.

          Without -rate, each connection sends its next request as soon as it receives a
          response. With -rate, requests follow a fixed schedule, as if from many
          clients, and a delayed request's latency is measured from its scheduled time.
          Requests still in flight two seconds after the run ends count as failures.
        """;

    private string Processes => string.Join(',', _processes.Value);

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (Validate(arguments) is { } error) return context.Fail(error);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(context.Cancellation);
        client.Interrupted = interrupts.Token;
        string folder = "bench-" + Guid.NewGuid().ToString("N")[..8];
        BenchPlan plan = CreatePlan(client, folder);
        if (_work.Value != "path" && await WriteFirstAsync(client, folder) is { } rejection) return context.Fail(rejection);
        try
        {
            (BenchResult result, string? lost) = await MeasureAsync(new BenchRun(plan), context, interrupts.Token);
            context.Out.WriteLine(_format.Value == "json" ? result.ToJson() : result.ToText());
            if (_chart.Value.Length > 0) await File.WriteAllTextAsync(_chart.Value, BenchChart.Draw(result), CancellationToken.None);
            if (lost is not null) return context.Fail($"Error: a process exited during the run: {lost}");
            if (result.Latencies.Count == 0) return context.Fail("Error: no request completed within the benchmark duration");
            return result.Failures.Count > 0 ? ExitCode.Error : ExitCode.Success;
        }
        catch (Exception away) when (away is IOException or SocketException or UnauthorizedAccessException)
        {
            return context.Fail($"Error: {away.Message}");
        }
        catch (OperationCanceledException)
        {
            return context.Fail("Error: interrupted before the benchmark started");
        }
        finally
        {
            if (_work.Value != "path") await DeleteAsync(client, folder, context);
        }
    }

    private static async Task DeleteAsync(ConsulClient client, string folder, CommandContext context)
    {
        Reply reply = await client.DeleteAsync($"/v1/kv/{folder}/", new QueryText().Add("recurse"));
        if (!reply.TryRead(static root => root.ToString(), out _, out string error))
            context.Error.WriteLine($"Failed to delete the keys under {folder}/: {error}");
    }

    private static string? OutOfRange(string name, long value, long min, long max) => value >= min && value <= max ? null
        : string.Create(CultureInfo.InvariantCulture, $"-{name} must be from {min} to {max}, not {value}");

    private string? Validate(string[] arguments)
    {
        if (TooMany(arguments, 0) is { } many) return many;
        if (_work.Value is not ("get" or "put" or "path")) return $"Unknown workload: {_work.Value} (get, put or path)";
        if (_work.Value == "path" != _path.Value.StartsWith("/v1/", StringComparison.Ordinal))
            return "-path and -work=path must be used together, and the path must start with /v1/";
        if (_path.Value.AsSpan().ContainsAnyExceptInRange('!', '~')) return "-path must be URL-encoded";
        if (_format.Value is not ("pretty" or "json")) return $"Unknown format: {_format.Value}";
        if (_duration.Value <= 0) return "-duration must be positive";
        if (ProcessIds().Contains(-1))
            return $"-pid must be a comma-separated list of process IDs, not {GoText.Quote(Processes)}";
        return OutOfRange("connections", _connections.Value, 1, ConnectionsMax) ?? OutOfRange("rate", _rate.Value, 0, 10_000_000)
            ?? OutOfRange("value-size", _valueSize.Value, 0, 512 * 1024);
    }

    /// <summary>Parses the process IDs. Non-numeric values become -1.</summary>
    private long[] ProcessIds() => [.. Processes.Split(',', StringSplitOptions.RemoveEmptyEntries)
        .Select(static text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long id) ? id : -1).Distinct()];

    private BenchPlan CreatePlan(ConsulClient client, string folder)
    {
        QueryText Query() => new QueryText().AddIf(Shared.Stale, "stale");
        byte[] value = new byte[_valueSize.Value];
        Random.Shared.NextBytes(value);
        return new BenchPlan
        {
            Title = _work.Value switch
            {
                "get" => "reading one key",
                "put" => string.Create(CultureInfo.InvariantCulture, $"writing keys of {value.Length} bytes"),
                _ => $"reading {LogUrl.Redact(_path.Value)}",
            },
            Connections = (int)_connections.Value,
            Duration = GoDuration.ToTimeSpan(_duration.Value),
            Rate = _rate.Value,
            Connect = client.OpenAsync,
            Requests = connection => _work.Value switch
            {
                "get" => [client.RequestBytes(HttpMethod.Get, $"/v1/kv/{folder}/first", Query())],
                "put" => [.. Enumerable.Range(0, WritesInTurn).Select(turn => client.RequestBytes(
                    HttpMethod.Put, string.Create(CultureInfo.InvariantCulture, $"/v1/kv/{folder}/{connection}/{turn % KeysPerConnection}"),
                    new QueryText().Add("flags", turn.ToString(CultureInfo.InvariantCulture)), value))],
                _ => [PathRequest(client, Query())],
            },
        };
    }

    /// <summary>Builds the request for -path, merging its query parameters with those from the flags.</summary>
    private byte[] PathRequest(ConsulClient client, QueryText query)
    {
        string[] parts = _path.Value.Split('?', 2);
        foreach (string pair in parts.Length < 2 ? [] : parts[1].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = pair.Split('=', 2);
            query.Add(Uri.UnescapeDataString(words[0]), words.Length < 2 ? "" : Uri.UnescapeDataString(words[1]));
        }

        return client.RequestBytes(HttpMethod.Get, parts[0], query);
    }

    /// <summary>Writes the key that the read workload uses. This also verifies that writes are permitted.</summary>
    private async Task<string?> WriteFirstAsync(ConsulClient client, string folder)
    {
        var value = new ByteArrayContent(new byte[_valueSize.Value]);
        Reply reply = await client.PutAsync($"/v1/kv/{folder}/first", null, value);
        return reply.TryRead(static root => root.ToString(), out _, out string error) ? null : $"Error writing the first key: {error}";
    }

    /// <returns>The result, and an error message if the server process statistics are unavailable.</returns>
    private async Task<(BenchResult, string?)> MeasureAsync(BenchRun run, CommandContext context, CancellationToken cancellation)
    {
        long[] processes = ProcessIds();
        ProcessUsage before = ProcessUsage.Measure(processes);
        BenchResult result = await context.ShowAsync(
            run.ExecuteAsync(() => before = ProcessUsage.Measure(processes), cancellation),
            () => $"Measuring: {run.ResponseCount} answers");
        if (processes.Length == 0) return (result, null);
        try
        {
            ProcessUsage after = ProcessUsage.Measure(processes);
            return (result with { ServerCpu = after.Cpu - before.Cpu, ServerMemory = after.Memory }, null);
        }
        catch (IOException ex)
        {
            return (result, ex.Message);
        }
    }
}
