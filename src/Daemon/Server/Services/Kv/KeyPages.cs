using System.Diagnostics;
using System.Text;
using System.Text.Unicode;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Paginates large KV folders for interactive browsing. The cost of a page is proportional to its length: subfolders are skipped in one
/// step, and a search stops after a short time and returns a cursor to resume from.
/// </summary>
internal static class KeyPages
{
    /// <summary>The maximum number of keys for which a folder's exact index is computed.</summary>
    public const int ExactIndexMost = 10_000;

    private const int EntriesPerScan = 16;

    private static readonly TimeSpan s_longest = TimeSpan.FromMilliseconds(20);

    /// <param name="authorizer">The caller's authorizer. Keys that it cannot read are omitted and are never returned as the cursor.</param>
    /// <param name="hasHidden">Whether this page omits such a key.</param>
    public static KeyPage Read(ClusterState state, KeyPageRequest request, Authorizer authorizer, out bool hasHidden)
    {
        var page = new Page(request, authorizer);
        KeyPage keys = page.Read(state);
        hasHidden = page.HasHidden;
        return keys;
    }

    /// <summary>Returns the first key after all keys that start with <paramref name="prefix"/>, or null if there is no such key.</summary>
    internal static byte[]? Behind(ReadOnlySpan<byte> prefix)
    {
        int last = prefix.LastIndexOfAnyExcept((byte)0xff);
        if (last < 0) return null;
        byte[] next = prefix[..(last + 1)].ToArray();
        next[last]++;
        return next;
    }

    /// <summary>Returns whether the bytes contain the text, ignoring ASCII case.</summary>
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

    private sealed class Page(KeyPageRequest request, Authorizer authorizer)
    {
        private readonly long _start = Stopwatch.GetTimestamp();
        private readonly List<ReadOnlyMemory<byte>> _keys = [];
        private ReadOnlyMemory<byte> _last;
        private int _scanned;

        public bool HasHidden { get; private set; }

        public KeyPage Read(ClusterState state)
        {
            ReadOnlySpan<byte> prefix = request.Prefix.Span;
            byte[]? from = First();
            while (from is not null && from.AsSpan().StartsWith(prefix))
            {
                byte[]? skipped = null;
                foreach (KvRow entry in state.KvWalkFrom(prefix, from))
                {
                    if (IsOver()) return new KeyPage(_keys, _last);
                    if (!authorizer.ReadsKeys && !authorizer.MayReadKey(entry.Key))
                    {
                        HasHidden = true;
                        continue;
                    }

                    _last = entry.GetKeyArray();
                    if (!Matches(entry)) continue;
                    _last = Cut(_last);
                    _keys.Add(_last);
                    if (!IsFolder(_last.Span)) continue;
                    // Skip the folder's contents by seeking to the first key after it.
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

        /// <summary>Returns whether a name is a folder, which represents all keys with that prefix.</summary>
        private bool IsFolder(ReadOnlySpan<byte> key) =>
            !request.Separator.IsEmpty && key.Length > request.Prefix.Length && key.EndsWith(request.Separator.Span);

        private ReadOnlyMemory<byte> Cut(ReadOnlyMemory<byte> key)
        {
            ReadOnlySpan<byte> separator = request.Separator.Span;
            int at = separator.IsEmpty ? -1 : key.Span[request.Prefix.Length..].IndexOf(separator);
            return at < 0 ? key : key[..(request.Prefix.Length + at + separator.Length)];
        }

        private bool Matches(KvRow entry)
        {
            ReadOnlySpan<byte> text = request.Contains.Span;
            return text.IsEmpty
                || Contains(entry.Key[request.Prefix.Length..], text)
                || (request.InValues && Contains(entry.Value, text));
        }

        /// <summary>
        /// Returns whether the page ends before the current entry. The next page resumes after the last examined key, which must be valid
        /// UTF-8 because the caller sends it back in JSON.
        /// </summary>
        private bool IsOver()
        {
            bool isFull = _keys.Count >= request.Limit;
            bool isLate = ++_scanned % EntriesPerScan == 0 && Stopwatch.GetElapsedTime(_start) > s_longest;
            return (isFull || isLate) && !_last.IsEmpty && Utf8.IsValid(_last.Span);
        }
    }
}
