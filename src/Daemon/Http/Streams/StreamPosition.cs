using System.Globalization;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>The position that a client resumes from. As an event ID, it is the index, followed by a hyphen and the view if any.</summary>
/// <param name="Index">0 is the position of a client that has no state.</param>
/// <param name="View">See <see cref="ChangeView"/>. Empty stands for <see cref="IChangeSet.FullView"/>.</param>
internal readonly record struct StreamPosition(ulong Index, string View)
{
    public static readonly StreamPosition None = new(0, "");

    /// <summary>The view in the form that <see cref="ChangesRequest"/> takes.</summary>
    public string RequestView => View.Length == 0 ? IChangeSet.FullView : View;

    public static StreamPosition After(IChangeSet set) => new(Math.Max(set.Index, 1), set.View == IChangeSet.FullView ? "" : set.View);

    public static bool TryParse(string text, out StreamPosition position)
    {
        bool isValid = StreamEventId.TryParse(text, out ulong index, out string view);
        position = new StreamPosition(index, view);
        return isValid;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index}{(View.Length > 0 ? "-" : "")}{View}");
}
