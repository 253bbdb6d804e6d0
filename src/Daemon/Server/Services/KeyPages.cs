using System.Diagnostics;
using System.Text;
using System.Text.Unicode;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Parts of large folders, for people who look at them. A part costs its own length: folders in it are skipped whole, and a search
/// ends after a short time with the place to go on from.
/// </summary>
internal static class KeyPages
{
    /// <summary>Folders up to this size get an index of their own.</summary>
    public const int ExactIndexMost = 10_000;

    private const int EntriesPerLook = 16;

    private static readonly TimeSpan s_longest = TimeSpan.FromMilliseconds(20);

    /// <param name="rights">Keys that these do not let read are not there, also not as the place to go on from.</param>
    public static KeyPage Read(ClusterState state, KeyPageRequest request, Authorizer rights) => new Page(request, rights).Read(state);

    /// <summary>The first key behind all that start with <paramref name="prefix"/>; null when none can be.</summary>
    internal static byte[]? Behind(ReadOnlySpan<byte> prefix)
    {
        int last = prefix.LastIndexOfAnyExcept((byte)0xff);
        if (last < 0) return null;
        byte[] next = prefix[..(last + 1)].ToArray();
        next[last]++;
        return next;
    }

    /// <summary>Whether a text is in bytes, letters of English in whatever case.</summary>
    internal static bool Contains(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> text)
    {
        for (int start = 0; start + text.Length <= bytes.Length; start++)
        {
            int next = bytes[start..].IndexOfAny(Upper(text[0]), Lower(text[0]));
            if (next < 0 || start + next + text.Length > bytes.Length) return false;
            start += next;
            if (Ascii.EqualsIgnoreCase(bytes.Slice(start, text.Length), text) || bytes.Slice(start, text.Length).SequenceEqual(text))
                return true;
        }

        return false;
    }

    private static byte Upper(byte letter) => letter is >= (byte)'a' and <= (byte)'z' ? (byte)(letter - 32) : letter;

    private static byte Lower(byte letter) => letter is >= (byte)'A' and <= (byte)'Z' ? (byte)(letter + 32) : letter;

    private sealed class Page(KeyPageRequest request, Authorizer rights)
    {
        private readonly long _start = Stopwatch.GetTimestamp();
        private readonly List<ReadOnlyMemory<byte>> _keys = [];
        private ReadOnlyMemory<byte> _last;
        private int _looked;

        public KeyPage Read(ClusterState state)
        {
            ReadOnlySpan<byte> prefix = request.Prefix.Span;
            byte[]? from = First();
            while (from is not null && from.AsSpan().StartsWith(prefix))
            {
                byte[]? skipped = null;
                foreach (DirEntry entry in state.KvWalkFrom(prefix, from))
                {
                    if (IsOver()) return new KeyPage(_keys, _last);
                    if (!rights.ReadsKeys && !rights.MayReadKey(entry.Key)) continue;
                    _last = entry.Key;
                    if (!IsSought(entry)) continue;
                    _last = Cut(entry.Key);
                    _keys.Add(_last);
                    if (!IsFolder(_last.Span)) continue;
                    // All that is in the folder is skipped by looking for what follows it.
                    skipped = Behind(_last.Span);
                    break;
                }

                from = skipped;
            }

            return new KeyPage(_keys, default);
        }

        private byte[]? First()
        {
            ReadOnlySpan<byte> after = request.After.Span;
            if (after.IsEmpty) return request.Prefix.ToArray();
            return IsFolder(after) ? Behind(after) : [.. after, 0];
        }

        /// <summary>Whether a name stands for all keys that start with it.</summary>
        private bool IsFolder(ReadOnlySpan<byte> key) =>
            !request.Separator.IsEmpty && key.Length > request.Prefix.Length && key.EndsWith(request.Separator.Span);

        private ReadOnlyMemory<byte> Cut(ReadOnlyMemory<byte> key)
        {
            ReadOnlySpan<byte> separator = request.Separator.Span;
            int at = separator.IsEmpty ? -1 : key.Span[request.Prefix.Length..].IndexOf(separator);
            return at < 0 ? key : key[..(request.Prefix.Length + at + separator.Length)];
        }

        private bool IsSought(DirEntry entry)
        {
            ReadOnlySpan<byte> text = request.Contains.Span;
            return text.IsEmpty
                || Contains(entry.Key.AsSpan(request.Prefix.Length), text)
                || (request.InValues && entry.Value is { } value && Contains(value, text));
        }

        /// <summary>
        /// Whether the page ends before this entry. It goes on behind the last one that was looked at, whose key must be text: the
        /// caller names it in JSON.
        /// </summary>
        private bool IsOver()
        {
            bool isFull = _keys.Count >= request.Limit;
            bool isLate = ++_looked % EntriesPerLook == 0 && Stopwatch.GetElapsedTime(_start) > s_longest;
            return (isFull || isLate) && !_last.IsEmpty && Utf8.IsValid(_last.Span);
        }
    }
}
