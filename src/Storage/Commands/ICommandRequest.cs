namespace Consul.Fast.Storage.Commands;

/// <summary>A request that can be written to the Raft log. Exactly one Raft command is declared for each such type.</summary>
public interface ICommandRequest;
