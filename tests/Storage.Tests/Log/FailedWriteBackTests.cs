using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;
using static Consul.Fast.Storage.Tests.Log.LogFixture;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>After a failed write-back, Linux keeps the data in the page cache, and later syncs succeed without writing it.</summary>
public sealed class FailedWriteBackTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(20)]
    [InlineData(3 * SegmentSize)]
    public void Batch_found_only_in_the_page_cache_is_durable_after_the_log_is_opened(int size)
    {
        var disk = new PageCacheIo();
        using (var log = Open(_directory.Path, disk))
        {
            log.AppendAndSync(Entry(1));
            // Equivalent to a process that is killed before it learns that the write-back failed.
            disk.DropsWrites = true;
            log.AppendAndSync(Entry(2, size));
        }

        disk.DropsWrites = false;
        using (var log = Open(_directory.Path, disk)) log.AppendAndSync(Entry(3));

        disk.EvictCache();
        using var reopened = Open(_directory.Path);
        AssertHolds(reopened, Entry(1), Entry(2, size), Entry(3));
    }

    /// <summary>The real files act as the page cache; the disk's content is held in memory.</summary>
    private sealed class PageCacheIo : IDiskIo
    {
        private readonly Dictionary<string, byte[]> _disk = [];

        public bool DropsWrites { get; set; }

        public SafeFileHandle Open(string path, long size)
        {
            var file = DiskIo.Instance.Open(path, size);
            _disk.TryAdd(GetPath(file), new byte[size]);
            return file;
        }

        public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
        {
            DiskIo.Instance.Write(file, bytes, offset);
            if (!DropsWrites) bytes.CopyTo(_disk[GetPath(file)].AsSpan((int)offset));
        }

        public void Sync(SafeFileHandle file) => DiskIo.Instance.Sync(file);

        public void Delete(string path) => DiskIo.Instance.Delete(path);

        public void SyncDirectory(string path) => DiskIo.Instance.SyncDirectory(path);

        public void EvictCache()
        {
            foreach (var (path, content) in _disk) File.WriteAllBytes(path, content);
        }

        private static string GetPath(SafeFileHandle file) => new FileInfo($"/proc/self/fd/{file.DangerousGetHandle()}").LinkTarget!;
    }
}
