using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A cluster from <c>init</c> on loopback addresses. As on real hosts, each agent runs from a copy of its directory.</summary>
internal sealed class RenewingCluster : IDisposable
{
    public static readonly TimeSpan Deadline = 4 * Until.Deadline;

    private readonly string _folder = Leftovers.NewFolder("renewal");
    private readonly Dictionary<string, IPAddress> _addresses = [];
    private readonly Dictionary<string, string> _homes = [];
    private readonly Dictionary<string, (Process Process, ProcessOutput Output)> _agents = [];

    public string CaFile => GetPath("admin/consul-agent-ca.pem");

    public string Token => File.ReadAllText(GetPath("admin/management.token")).Trim();

    /// <summary>The lifetime of the certificates that the servers issue.</summary>
    public string Lifetime { get; init; } = "2160h";

    public string GetPath(string file) => Path.Combine(_folder, "cluster", file);

    public IPAddress GetAddress(string host) => _addresses[host];

    /// <summary>Returns the path of a file in the host's own configuration directory.</summary>
    public string GetHostPath(string host, string file) => Path.Combine(_homes[host], file);

    /// <summary>Gives a host a new address, which only its configuration makes it use.</summary>
    public IPAddress Move(string host) => _addresses[host] = Loopback.PrivateAddress();

    public int GetProcessId(string host) => _agents[host].Process.Id;

    public string GetLog(string host) => _agents[host].Output.Text;

    /// <param name="hosts">A name that starts with "s" is a server.</param>
    public async Task InitAsync(params string[] hosts)
    {
        foreach (string host in hosts) AddHost(host);
        await RunAsync(["init", .. hosts.Select(host => $"-{(host[0] == 's' ? "server" : "client")}={host}={_addresses[host]}")]);
    }

    /// <summary>Copies the hosts' directories from the operator's folder, and starts their agents.</summary>
    public void Deploy(params string[] hosts)
    {
        foreach (string host in hosts) Copy(GetPath($"hosts/{host}"), _homes[host]);
        Start(hosts);
    }

    /// <summary>Copies the operator's directory to another name, for <c>-dir</c>.</summary>
    public void CopyDirectory(string name) => Copy(GetPath(""), Path.Combine(_folder, name));

    /// <summary>Creates join tokens instead of host directories.</summary>
    public Task InitTokensAsync(params string[] servers)
    {
        foreach (string server in servers) AddHost(server);
        return RunAsync(["init", $"-http-addr={_addresses[servers[0]]}"]);
    }

    public void Start(params string[] hosts)
    {
        foreach (string host in hosts) Launch(host, $"-config-dir={_homes[host]}");
    }

    /// <param name="file">The token's file in the operator's directory.</param>
    public void StartWithToken(string file, params string[] hosts)
    {
        string[] servers = [.. _addresses.Keys.Where(static host => host[0] == 's')];
        foreach (string host in hosts)
        {
            if (!_addresses.ContainsKey(host)) AddHost(host);
            Launch(host,
            [
                $"-set=acl.join_token={File.ReadAllText(GetPath(file)).Trim()}", $"-node={host}", $"-data-dir={_homes[host]}/data",
                $"-bind={_addresses[host]}", $"-client={_addresses[host]}", .. servers.Select(server => $"-retry-join={_addresses[server]}"),
                .. host[0] == 's' ? ["-server", $"-bootstrap-expect={servers.Length}"] : (string[])[],
            ]);
        }
    }

    public void Kill(params string[] hosts)
    {
        foreach (string host in hosts)
        {
            using Process agent = _agents[host].Process;
            _agents.Remove(host);
            agent.Kill();
            agent.WaitForExit();
        }
    }

    /// <summary>Returns the certificate that the host uses, from its data directory.</summary>
    public X509Certificate2 ReadCertificate(string host) =>
        X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(_homes[host], "data/tls/agent.pem")));

    public int CountTrustedCas(string host)
    {
        var cas = new X509Certificate2Collection();
        cas.ImportFromPemFile(Path.Combine(_homes[host], "data/tls/ca.pem"));
        return cas.Count;
    }

    /// <summary>Runs a command as the operator, over HTTPS with the current CA file if it names a host.</summary>
    public Task<CommandResult> TryRunAsync(string[] words, string? host = null) => CommandResult.Create(
        words,
        host is null ? [] : new()
        {
            ["CONSUL_HTTP_ADDR"] = $"https://{_addresses[host]}:8501",
            ["CONSUL_CACERT"] = CaFile,
            ["CONSUL_HTTP_TOKEN"] = Token,
        },
        _folder, Deadline);

    /// <summary>Runs a command with the variables of <c>env.sh</c>.</summary>
    public async Task<CommandResult> TryRunWithEnvironmentAsync(params string[] words)
    {
        var start = new ProcessStartInfo("bash", ["-c", ". \"$0\" && env", GetPath("admin/env.sh")]) { RedirectStandardOutput = true };
        using Process shell = Process.Start(start)!;
        Dictionary<string, string> variables = (await shell.StandardOutput.ReadToEndAsync()).Split('\n')
            .Where(static line => line.StartsWith("CONSUL_", StringComparison.Ordinal) && !line.StartsWith("CONSUL_FAST", StringComparison.Ordinal))
            .Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
        return await CommandResult.Create(words, variables, _folder, Deadline);
    }

    public async Task<string> RunAsync(string[] words, string? host = null)
    {
        CommandResult result = await TryRunAsync(words, host);
        Assert.True(result.Exit == 0, $"{string.Join(' ', words)}: {result.Out}{result.Error}\n{FormatLogs()}");
        return result.Out + result.Error;
    }

    /// <summary>Waits until a write succeeds through each host, which needs valid certificates for HTTPS, RPC and Raft.</summary>
    public async Task WaitForWritesAsync(params string[] hosts)
    {
        foreach (string host in hosts)
            await WaitAsync(async () => (await TryRunAsync(["kv", "put", "probe", host], host)).Exit == 0, $"a write through {host}");
    }

    public async Task WaitAsync(Func<Task<bool>> condition, string what)
    {
        for (var waiting = Stopwatch.StartNew(); !await condition(); await Task.Delay(TimeSpan.FromMilliseconds(300)))
            Assert.True(waiting.Elapsed < Deadline, $"timed out waiting for {what}\n{FormatLogs()}");
    }

    public Task WaitAsync(Func<bool> condition, string what) => WaitAsync(() => Task.FromResult(condition()), what);

    public void Dispose() => Kill([.. _agents.Keys]);

    private static void Copy(string source, string target)
    {
        foreach (string file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }
    }

    private void AddHost(string host) => (_addresses[host], _homes[host]) = (Loopback.PrivateAddress(), Leftovers.NewFolder(host));

    private void Launch(string host, params string[] flags)
    {
        var start = new ProcessStartInfo(ProgramFile.FullPath, ["agent", .. flags]) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Remove(ProgramFile.Variable);

        // Raft timeouts of one second would cause elections on a loaded test machine.
        start.Environment["CONSUL_FAST_PERFORMANCE__RAFT_MULTIPLIER"] = "5";
        start.Environment["CONSUL_FAST_LIMITS__HTTPS_HANDSHAKE_TIMEOUT"] = "1m";
        if (host[0] == 's') start.Environment["CONSUL_FAST_AUTO_RENEW__LIFETIME"] = Lifetime;
        Process agent = Process.Start(start)!;
        _agents.Add(host, (agent, new ProcessOutput(agent)));
        Leftovers.NoteProcess(_homes[host], agent.Id);
    }

    private string FormatLogs() =>
        string.Concat(_agents.Keys.Select(host => $"--- {host}\n{string.Join('\n', GetLog(host).Split('\n').TakeLast(15))}\n"));
}
