using System.Net;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry.Logging;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A host of a <see cref="VirtualCluster"/>. Its address, data directory and log outlive restarts of its agent.</summary>
internal sealed class ClusterAgent : IAsyncDisposable
{
    private readonly VirtualCluster _cluster;
    private readonly AgentLogging _logging;
    private readonly LogSubscription _lines;
    private readonly StringBuilder _log = new();
    private volatile AgentInstance? _instance;
    private volatile Func<Task>? _cancelStart;

    public ClusterAgent(VirtualCluster cluster, string name, IPAddress address, IEnumerable<string> flags)
    {
        (_cluster, Name, Address, Flags) = (cluster, name, address, [.. flags]);
        DataDirectory = Path.Combine(cluster.Directory, name);
        _logging = new AgentLogging(LogLevel.None, json: false, [], cluster.Time);
        _lines = _logging.Subscribe(LogLevel.Information, json: false);
        _ = CollectLogAsync();
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            ResponseDrainTimeout = TimeSpan.Zero,
            ConnectCallback = (_, cancellation) => ConnectAsync(AgentInstance.HttpPort, cancellation),
        };
        var root = new Uri($"http://{address}:{AgentInstance.HttpPort}");
        Http = new HttpClient(handler) { BaseAddress = root, Timeout = Timeout.InfiniteTimeSpan };
        Api = new Api(Http);
    }

    public string Name { get; }

    public IPAddress Address { get; }

    public string DataDirectory { get; }

    /// <summary>The flags for the next start or reload.</summary>
    public List<string> Flags { get; }

    /// <summary>A client on the agent's own host, so partitions do not affect it. It has no timeout.</summary>
    public HttpClient Http { get; }

    /// <summary>Shorthands for requests through <see cref="Http"/>.</summary>
    public Api Api { get; }

    /// <summary>How far the host's wall clock is ahead.</summary>
    public TimeSpan ClockOffset { get; set; }

    public bool IsRunning => _instance is not null;

    /// <summary>The patterns in the running agent's HTTP route table.</summary>
    public IEnumerable<string> RoutePatterns => _instance!.RoutePatterns;

    /// <summary>The running agent's server role.</summary>
    public ServerNode Server => _instance!.Server!;

    /// <summary>The running agent's access to the network.</summary>
    public MemoryHost Host => _instance!.Host;

    public SlowLogStore RaftLog => _instance!.RaftLog!;

    /// <summary>The virtual duration of each sync of the Raft log, until the agent stops.</summary>
    public TimeSpan DiskDelay
    {
        get;
        set => _instance?.SetDiskDelay(field = value);
    }

    public string Log
    {
        get
        {
            lock (_log) return _log.ToString();
        }
    }

    public async Task StartAsync()
    {
        Assert.False(IsRunning, $"{Name} is already running");
        using (var stop = new CancellationTokenSource())
        {
            _cancelStart = stop.CancelAsync;
            try
            {
                _instance = await AgentInstance.CreateAsync(_cluster, Address, LoadConfig, _logging, () => ClockOffset, stop.Token);
            }
            finally
            {
                _cancelStart = null;
            }
        }

        await _instance.StartAsync();
    }

    /// <summary>Takes the steps of <see cref="TerminateAsync"/> that precede the shutdown.</summary>
    public Task DrainAsync() => _instance!.DrainAsync();

    /// <summary>Stops a server like SIGTERM: it transfers its leadership and drains its RPCs first.</summary>
    public async Task TerminateAsync()
    {
        await DrainAsync();
        await StopAsync();
    }

    /// <summary>Stops the agent like SIGUSR2, for a planned restart.</summary>
    public Task StopForRestartAsync()
    {
        _instance!.PrepareRestart();
        return TerminateAsync();
    }

    /// <summary>Shuts the agent down without leaving the cluster.</summary>
    public async Task StopAsync()
    {
        if (_cancelStart is { } cancel) await cancel();
        if (Interlocked.Exchange(ref _instance, null) is { } instance) await instance.DisposeAsync();
    }

    /// <summary>Ends the agent like SIGKILL: its connections close, and its data directory keeps no trace of a shutdown.</summary>
    public async Task KillAsync()
    {
        if (Interlocked.Exchange(ref _instance, null) is not { } instance) return;
        instance.Host.Kill();
        instance.Pause();
        // The clock advances only after the agent's threads have run out of work.
        await _cluster.Delay(TimeSpan.FromMilliseconds(1));
        string image = DataDirectory + ".killed";
        CopyDirectory(DataDirectory, image);
        await instance.DisposeAsync();
        Directory.Delete(DataDirectory, recursive: true);
        Directory.Move(image, DataDirectory);
    }

    /// <summary>Holds the agent's timers and incoming data, like SIGSTOP.</summary>
    public void Pause() => _instance?.Pause();

    public void Resume() => _instance?.Resume();

    /// <summary>Connects to one of the agent's ports from its own host.</summary>
    public async ValueTask<Stream> ConnectAsync(int port, CancellationToken cancellation) => _instance is { } instance
        ? (await instance.Host.ConnectAsync(new IPEndPoint(Address, port), source: null, cancellation)).OpenStream()
        : throw new IOException($"{Name} is not running");

    /// <summary>Passes a query to the agent's DNS responder, because the DNS listeners need the real network.</summary>
    public async Task<DnsMessage> QueryDnsAsync(string name, string type, string token)
    {
        (Responder responder, ReplyWriter writer) = (_instance!.Dns, new ReplyWriter(1));
        byte[] query = DnsMessage.Query(name, type), response = new byte[4096];
        int length = responder.TryRespond(default(DnsRequest) with { Token = token }, query, writer, response, out PendingQuery? later);
        return DnsMessage.Parse(later is null ? response[..length] : (await responder.FinishAsync(later, query, writer)).ToArray());
    }

    public override string ToString() => Name;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Api.Dispose();
        _lines.Dispose();
        await _logging.DisposeAsync();
    }

    private static void CopyDirectory(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (FileSystemInfo entry in new DirectoryInfo(source).GetFileSystemInfos())
        {
            string copy = Path.Combine(target, entry.Name);
            if (entry is not FileInfo file) CopyDirectory(entry.FullName, copy);
            // The data directory's lock cannot be opened while the agent holds it, and the next start creates it again.
            else if (file.Name != "lock") file.CopyTo(copy);
        }
    }

    private LoadedConfig LoadConfig(ConfigObject? received)
    {
        var flagSet = new FlagSet();
        var flags = new AgentFlags(flagSet);
        // The API is served by MemoryHttpServer, and no port of the real network is opened.
        string[] own = [$"-node={Name}", $"-bind={Address}", $"-data-dir={DataDirectory}", "-hcl=ports { http = -1 dns = -1 grpc = -1 }"];
        Assert.True(flagSet.TryParse([.. own, .. Flags], out string error), error);
        ConfigInput input = flags.ToInput() with { FromServers = received };
        LoadedConfig loaded = ConfigLoader.Load(input, ConfigEnvironment.ForHost(new Dictionary<string, string>()));
        return loaded with { Config = AgentCommand.Prepare(loaded.Config) };
    }

    private async Task CollectLogAsync()
    {
        await foreach (byte[] line in _lines.Lines.ReadAllAsync())
        {
            lock (_log) _log.Append(Encoding.UTF8.GetString(line));
        }
    }
}
