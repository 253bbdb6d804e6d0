using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// The cluster's record of the objects that leaders have created from their configuration, so that no leader creates a deleted object
/// again. It only grows, because the servers' settings can differ. The objects contain secrets, so the record is a random salt followed by
/// their digests, all separated by spaces. An instance is a copy for one leader routine to update and save.
/// </summary>
internal sealed class CreationRecord
{
    /// <summary>The number of hexadecimal digits of the salt and of each digest.</summary>
    private const int Digits = 32;

    private readonly string _key;
    private readonly string _salt;
    private readonly SortedSet<string> _digests;
    private bool _isChanged;

    /// <param name="key">The key of the system metadata entry.</param>
    public CreationRecord(ClusterState state, string key)
    {
        string[] words = (state.SystemMetadata(key, watches: null) ?? RandomNumberGenerator.GetHexString(Digits)).Split(' ');
        (_key, _salt, _digests) = (key, words[0], new SortedSet<string>(words.Skip(1), StringComparer.Ordinal));
    }

    public bool Contains(ReadOnlySpan<byte> content) => _digests.Contains(ComputeDigest(content));

    /// <summary>Call only once the object exists. Otherwise, a loss of leadership could prevent its creation permanently.</summary>
    public void Add(ReadOnlySpan<byte> content) => _isChanged |= _digests.Add(ComputeDigest(content));

    /// <returns>The error, or null.</returns>
    public async ValueTask<string?> SaveAsync(CommandProposer commands)
    {
        if (!_isChanged) return null;
        var entry = new SystemMetadataEntry(_key, string.Join(' ', _digests.Prepend(_salt)));
        var request = new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry };
        return ProposalError.Describe(await commands.ProposeAsync(request)) is { } error ? $"failed to store {_key}: {error}" : null;
    }

    private string ComputeDigest(ReadOnlySpan<byte> content) =>
        Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(_salt), content), 0, Digits / 2);
}
