using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A service definition as the body of an HTTP registration request. Unset fields and tokens are omitted.</summary>
[ConsulStruct]
internal sealed record AgentServiceRegistration(
    [property: Inline("Kind", "ID", "Name", "Tags", "Address", "Port", "Ports", "SocketPath", "TaggedAddresses", "Meta", IfSet = true)]
    [property: Inline("Weights", "EnableTagOverride", "Locality", IfSet = true)]
    ServiceDefinition Service,
    [property: Field(OmitEmpty = true)] IReadOnlyList<AgentServiceCheck> Checks,
    [property: Field(OmitEmpty = true)] ServiceProxy? Proxy,
    [property: Field(OmitEmpty = true)] AgentServiceConnect? Connect)
{
    public static AgentServiceRegistration From(ServiceDefinition service) => new(
        service,
        [.. service.AllChecks.Select(static check => new AgentServiceCheck(check))],
        service.Proxy,
        service.Connect is { } connect
            ? new AgentServiceConnect(connect.Native, connect.SidecarService is { } sidecar ? From(sidecar) : null)
            : null);
}

[ConsulStruct]
internal sealed record AgentServiceConnect(
    [property: Field(OmitEmpty = true)] bool Native, [property: Field(OmitEmpty = true)] AgentServiceRegistration? SidecarService);

[ConsulStruct]
internal sealed record AgentServiceCheck(
    [property: Inline("CheckID", "Name", "Notes", "Status", "ScriptArgs", IfSet = true)]
    [property: Inline("HTTP", "Method", "Body", "DisableRedirects", "Header", "TCP", "TCPUseTLS", "UDP", IfSet = true)]
    [property: Inline("H2PING", "H2PingUseTLS", "GRPC", "GRPCUseTLS", IfSet = true)]
    [property: Inline("TLSServerName", "TLSSkipVerify", "DockerContainerID", "Shell", "AliasNode", "AliasService", IfSet = true)]
    [property: Inline("Interval", "Timeout", "TTL", "DeregisterCriticalServiceAfter", IfSet = true)]
    [property: Inline("SuccessBeforePassing", "FailuresBeforeWarning", "FailuresBeforeCritical", "OutputMaxSize", IfSet = true)]
    CheckType Check);
