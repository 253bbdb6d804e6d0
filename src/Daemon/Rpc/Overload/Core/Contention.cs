namespace Consul.Fast.Daemon.Rpc.Overload.Core;

/// <summary>How the clients without a backlog have fared since the last review.</summary>
/// <param name="HasOtherClients">Whether they use the agent at all.</param>
/// <param name="AreRequestsSlow">Whether their small requests take much longer than an expensive request does without a backlog.</param>
/// <param name="AreThreadsLate">Whether work that is ready has to wait for a thread, a core or the GC.</param>
internal readonly record struct Contention(bool HasOtherClients, bool AreRequestsSlow, bool AreThreadsLate);
