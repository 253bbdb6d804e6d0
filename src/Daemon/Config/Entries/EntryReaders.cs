using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Generated decoders for each config entry kind. <c>Find</c> returns the decoder of a kind, or null.</summary>
[EntryReaders(typeof(IConfigEntry))]
internal static partial class EntryReaders;
