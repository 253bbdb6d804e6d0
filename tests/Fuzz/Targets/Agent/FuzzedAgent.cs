using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Fuzz.Engine;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Fuzz.Targets.Agent;

/// <summary>A development agent in this process, with ACLs. A request without a token has all permissions.</summary>
internal sealed class FuzzedAgent : IDisposable
{
    public const string ManagementToken = "b0c2a0de-5f0b-4c53-9d39-3c1f2f6e7a11";
    public const int RpcPort = 8300;
    public const int HttpPort = 8500;
    public const int GrpcPort = 8502;
    public const int DnsPort = 8600;

    private const string Settings = $$"""
        node_name = "server-1"
        node_id = "5c0f3a1e-7d52-4b8e-9a41-2f6d8c7b1e90"
        encrypt = "MDEyMzQ1Njc4OWFiY2RlZg=="
        enable_script_checks = false
        enable_local_script_checks = false
        disable_remote_exec = true
        # A profile takes as long as its request says.
        enable_debug = false
        http_config { block_endpoints = ["/debug"] }
        peering { enabled = true }
        ports { grpc_tls = 8503 }
        acl {
          enabled = true
          default_policy = "deny"
          tokens { master = "{{ManagementToken}}" agent = "{{ManagementToken}}" default = "{{ManagementToken}}" }
        }
        """;

    private readonly AgentLogging _logging = new(LogLevel.None, json: false, []);
    private readonly LogSubscription _log;
    private readonly AgentProcess _process;

    public FuzzedAgent()
    {
        _log = _logging.Subscribe(LogLevel.Warning, json: false);
        var input = new ConfigInput(new ConfigObject(), [], null, [Settings], Dev: true);
        AgentConfig config = ConfigLoader.Load(input, ConfigEnvironment.ForHost()).Config;
        var metrics = new MetricsRegistry(config.Telemetry, config.Node.Name);
        _process = new AgentProcess(new AgentProcessContext(config, _logging, metrics, () => config, TimeProvider.System));
        _process.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    public ServerNode Server => _process.Server!;

    /// <summary>Whether a request has made the agent leave.</summary>
    public bool HasEnded => _process.Ended.IsCompleted;

    /// <summary>Reports the stack traces that the agent has logged since the last call.</summary>
    public void CheckLog()
    {
        while (_log.Lines.TryRead(out byte[]? line))
        {
            if (line.AsSpan().IndexOf("   at Consul.Fast."u8) >= 0) Executor.Report(Finding.FromTrace(Encoding.UTF8.GetString(line)));
        }
    }

    public void Dispose()
    {
        _process.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _log.Dispose();
        _logging.Dispose();
    }
}
