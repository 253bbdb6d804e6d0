namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The settings of automatic certificate renewal.</summary>
/// <param name="IssuerFile">Empty on a client, and with a join token.</param>
/// <param name="Lifetime">The lifetime of the certificates that a server issues.</param>
internal sealed record AutoRenewConfig(string IssuerFile, TimeSpan Lifetime);
