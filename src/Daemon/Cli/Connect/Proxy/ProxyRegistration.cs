using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Keeps the proxy registered with the agent while it runs, and heartbeats its TTL check.</summary>
internal sealed class ProxyRegistration(ConsulClient client, string service, string suffix, ProxyAddress address, ILogger logger)
{
    private const int HeartbeatsPerPoll = 3;
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(30);

    private readonly string _name = $"{service}-proxy";
    private readonly string _id = suffix.Length > 0 ? $"{service}-proxy-{suffix}" : $"{service}-proxy";

    private ServiceDefinition Definition => new()
    {
        Kind = ServiceKinds.ConnectProxy,
        Id = _id,
        Name = _name,
        Address = address.Host,
        Port = address.Port,
        Proxy = new ServiceProxy { DestinationServiceName = service },
        Check = new CheckType
        {
            CheckId = $"{_id}-ttl",
            Name = "proxy heartbeat",
            TtlNs = s_ttl.Ticks * TimeSpan.NanosecondsPerTick,
            Notes = "Built-in proxy will heartbeat this check.",
            Status = CheckStatus.Passing,
        },
    };

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (int beat = 0; !cancellation.IsCancellationRequested; beat++)
        {
            if (beat % HeartbeatsPerPoll == 0) await RegisterAsync();
            else await BeatAsync();
            await Task.Delay(s_heartbeat, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Reply reply = await client.PutAsync($"/v1/agent/service/deregister/{QueryText.EscapePath(_id)}");
        if (reply.Error is { } error) ProxyLog.RegistrationFailed(logger, "service deregister failed", error);
    }

    /// <summary>Registers the service, in case the agent has lost the registration. This also resets the check to passing.</summary>
    private async Task RegisterAsync()
    {
        byte[] body = JsonBytes.Encode(writer => RecordJson.Write(writer, AgentServiceRegistration.From(Definition)));
        Reply reply = await client.PutAsync("/v1/agent/service/register", body: new ByteArrayContent(body));
        if (reply.Error is { } error) ProxyLog.RegistrationFailed(logger, "Failed to register Consul service", error);
        else ProxyLog.Registered(logger, _id);
    }

    private async Task BeatAsync()
    {
        Reply reply = await client.PutAsync($"/v1/agent/check/pass/{QueryText.EscapePath(_id)}-ttl");
        if (reply.Error is { } error) ProxyLog.RegistrationFailed(logger, "heartbeat failed", error);
    }
}
