using System.Globalization;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Perf.Load;

/// <summary>The workload to run.</summary>
internal enum Work
{
    /// <summary>
    /// All connections subscribe to one service, whose instances change one at a time. Measures the time from change to event.
    /// </summary>
    Subscribe,
    /// <summary>Each round creates a policy and a token and reads a key with that token. Measures the memory they retain.</summary>
    Tokens,
    /// <summary>Repeats each of the heaviest allowed requests. Measures the latency of other clients that read a key.</summary>
    Stall,
    /// <summary>Each connection is an Envoy sidecar on the gRPC port, coordinated by another process.</summary>
    Proxies,
    /// <summary>No-op RPCs.</summary>
    RpcPing,
    /// <summary>Reads one key.</summary>
    RpcGet,
    /// <summary>Each stream writes its own range of keys.</summary>
    RpcPut,
    /// <summary>Reads many large keys in one reply.</summary>
    RpcBulk,
    /// <summary>Each connection makes one RPC and keeps its stream open. Measures the time from dial to reply.</summary>
    RpcIdle,
    /// <summary>The simulated clients of <c>bench</c>, as one of several groups that another process coordinates.</summary>
    ClientGroup,
}

/// <summary>The command line: <c>-name=value</c>.</summary>
internal sealed record LoadOptions
{
    public const string Usage = """
        What `consul-fast bench` does not measure: subscriptions, proxies, and single RPCs.

        usage: load [-work=subscribe|tokens] [-address=127.0.0.1:8500] [-connections=64] [-value=512] [-rounds=20] [-rpc=8300]
                    [-token=SECRET] [-pid=N]
               load -work=stall [-address=127.0.0.1:8500] [-streams=1] [-seconds=5] [-token=SECRET]
               load -work=client-group [-address=127.0.0.1:8300] [-connections=1] [-first=0] [-tokens=FILE]
                    [-ca-file=FILE -cert-file=FILE -key-file=FILE]
               load -work=proxies -address=127.0.0.1:8502 [-connections=64]
               load -work=rpc-ping|rpc-get|rpc-put|rpc-bulk|rpc-idle [-address=127.0.0.1:8300] [-connections=1] [-streams=64]
                    [-seconds=5] [-value=512] [-pid=N]
          -first      number of the group's first client
          -tokens     file with one token per line; client N uses line N, counted from 0
          -ca-file    enables TLS; the clients verify the server's name and present the certificate in -cert-file
          -streams    calls in flight on each connection
          -value      bytes of a written or read value
          -rounds     changes of the watched service; tokens that are made
          -token      sent with each request
          -rpc        port of the server that takes subscriptions
          -pid        process id of the server, for its CPU time per request and its memory; more with commas
        """;

    private int? _port;
    private int? _connections;
    private int? _streams;

    public string Host { get; private set; } = "127.0.0.1";
    public int Port => _port ?? (IsRpc ? 8300 : 8500);
    public Work Work { get; private set; } = Work.Subscribe;
    public bool IsRpc => Work >= Work.RpcPing;
    public int Connections => _connections ?? (IsRpc ? 1 : 64);
    public int Streams => _streams ?? (Work is Work.RpcBulk or Work.RpcIdle or Work.Stall ? 1 : 64);
    public int FirstClient { get; private set; }
    public TimeSpan Duration { get; private set; } = TimeSpan.FromSeconds(5);
    public int ValueBytes { get; private set; } = 512;
    public int Rounds { get; private set; } = 20;
    public int RpcPort { get; private set; } = 8300;
    public string Token { get; private set; } = "";
    public string TokensFile { get; private set; } = "";
    public TlsSettings? Tls { get; private set; }
    public long[] ProcessIds { get; private set; } = [];

    /// <summary>Returns the current resource usage of the <c>-pid</c> processes, or null if none were given.</summary>
    public ProcessUsage? Use() => ProcessIds.Length == 0 ? null : ProcessUsage.Measure(ProcessIds);

    public static bool TryParse(string[] args, out LoadOptions options, out string error)
    {
        options = new LoadOptions();
        error = "";
        foreach (string arg in args)
        {
            string[] parts = arg.TrimStart('-').Split('=', 2);
            if (parts.Length == 2 && options.TrySet(parts[0], parts[1])) continue;
            error = $"not understood: {arg}";
            return false;
        }

        return true;
    }

    private bool TrySet(string name, string value)
    {
        switch (name)
        {
            case "address" when value.Split(':') is [var host, var port]:
                (Host, _port) = (host, Number(port));
                return _port > 0;
            case "work" when Enum.TryParse(value.Replace("-", "", StringComparison.Ordinal), ignoreCase: true, out Work work):
                Work = work;
                return true;
            case "pid":
                ProcessIds = [.. value.Split(',').Select(Number)];
                return ProcessIds.All(id => id > 0);
            case "token":
                Requests.Token = Token = value;
                return value.Length > 0;
            case "ca-file" or "cert-file" or "key-file":
                SetTlsFile(name, value);
                return File.Exists(value);
            case "seconds":
                Duration = TimeSpan.FromSeconds(Number(value));
                return Number(value) > 0;
            case "tokens": return File.Exists(TokensFile = value);
            case "connections": return (_connections = Number(value)) > 0;
            case "streams": return (_streams = Number(value)) > 0;
            case "first": return (FirstClient = Number(value)) >= 0;
            case "value": return (ValueBytes = Number(value)) >= 0;
            case "rounds": return (Rounds = Number(value)) > 0;
            case "rpc": return (RpcPort = Number(value)) > 0;
            default: return false;
        }
    }

    private void SetTlsFile(string name, string path)
    {
        TlsSettings tls = Tls ?? new TlsSettings { VerifyServerHostname = true };
        Tls = name switch
        {
            "ca-file" => tls with { CaFile = path },
            "cert-file" => tls with { CertFile = path },
            _ => tls with { KeyFile = path },
        };
    }

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : -1;
}
