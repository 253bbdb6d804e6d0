using System.IO.MemoryMappedFiles;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>Memory that several processes share, and that outlasts their crashes.</summary>
internal sealed unsafe class MappedFile : IDisposable
{
    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _view;
    private readonly int _length;

    public MappedFile(string path, int length)
    {
        var stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        _file = MemoryMappedFile.CreateFromFile(stream, null, length, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, false);
        _view = _file.CreateViewAccessor();
        _length = length;
    }

    public Span<byte> Bytes => new((void*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle(), _length);

    public void Dispose()
    {
        _view.Dispose();
        _file.Dispose();
    }
}
