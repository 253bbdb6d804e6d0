using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>The content that determines a snapshot's state level. The level that the snapshot's cluster had does not count.</summary>
/// <param name="Highest">The content with the highest level.</param>
/// <param name="Required">The same among the content that cannot be dropped without a change of meaning.</param>
/// <param name="Replicated">The same among the required content that is replicated to other datacenters.</param>
public readonly record struct SnapshotLevel(StateFeature Highest, StateFeature Required, StateFeature Replicated)
{
    /// <summary>Reads a state stream to its end.</summary>
    /// <param name="level">Content above this level does not count, as in <see cref="DowngradedState"/>.</param>
    /// <exception cref="InvalidDataException">The stream is damaged; the message says where.</exception>
    public static SnapshotLevel Measure(Stream state, int level = StateFeature.SupportedLevel, Action<object>? observer = null)
    {
        using var converted = new DowngradedState(state, level, observer);
        converted.CopyTo(Stream.Null);
        return converted.Level;
    }

    internal SnapshotLevel Add(StateFeature described, StateFeature required, bool isReplicated) =>
        new(Highest.Max(required).Max(described), Required.Max(required), isReplicated ? Replicated.Max(required) : Replicated);
}
