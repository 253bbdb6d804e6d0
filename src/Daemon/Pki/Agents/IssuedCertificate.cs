namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>A new certificate and its private key, both PEM-encoded.</summary>
internal sealed record IssuedCertificate(string Certificate, string Key);
