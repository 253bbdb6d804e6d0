namespace Consul.Fast.Storage.Records;

/// <summary>One change in a change stream.</summary>
/// <param name="Entry">The new entry; null if the key was deleted.</param>
[ConsulStruct]
public sealed record KvEvent(byte[] Key, DirEntry? Entry);
