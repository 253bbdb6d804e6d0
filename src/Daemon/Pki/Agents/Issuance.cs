namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>How a server currently issues certificates.</summary>
internal sealed record Issuance(Issuer Issuer, TimeSpan Lifetime);
