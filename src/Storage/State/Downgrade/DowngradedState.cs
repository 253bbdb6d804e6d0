using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// A state stream without the records and fields that are unknown or above a state level, and without the entries that describe the
/// snapshot's cluster rather than its content, such as the cluster's own level.
/// </summary>
/// <remarks>
/// The leader reads a user's snapshot through this stream before Raft stores it, so every follower receives the converted records and
/// restores the same state, whichever version it runs. The state machine must not convert records itself: a snapshot that another
/// version's leader sends would then give different states on different servers.
/// </remarks>
/// <param name="state">The original stream. The caller disposes it.</param>
/// <param name="level">The highest state level to keep.</param>
/// <param name="observer">Receives each record that is kept, except keys and indexes, which are not decoded.</param>
public sealed class DowngradedState(Stream state, int level = StateFeature.SupportedLevel, Action<object>? observer = null)
    : RewrittenState(state)
{
    private readonly RecordDowngrade _downgrade = new(level, observer);

    /// <summary>Describes everything that was dropped or changed. Complete once the stream has been read to its end.</summary>
    public IReadOnlyList<string> Warnings => _downgrade.Warnings;

    /// <summary>The level of the content that was kept. Complete once the stream has been read to its end.</summary>
    public SnapshotLevel Level => _downgrade.Level;

    /// <summary>The <see cref="WriteResults.Clock"/> of the converted state. Complete once the stream has been read to its end.</summary>
    public long ResultClock => _downgrade.ResultClock;

    protected override ReadOnlySpan<byte> Rewrite(CommandType type, ReadOnlySpan<byte> record) => _downgrade.Apply(type, record);
}
