using System.IO.Compression;
using System.Text;
using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class GzipBodyTests
{
    [Fact]
    public async Task Only_consecutive_equal_bodies_share_their_compressed_bytes()
    {
        HashSet<byte[]> made = [];
        for (int i = 0; i < 1000; i++)
        {
            string body = $"{new string('x', 2000)}{i / 100}";
            byte[] gzip = await GzipBody.CompressSharedAsync(Encoding.ASCII.GetBytes(body));
            made.Add(gzip);
            using var reader = new StreamReader(new GZipStream(new MemoryStream(gzip), CompressionMode.Decompress));
            Assert.Equal(body, await reader.ReadToEndAsync());
        }

        // GCs and concurrent tests can evict the shared result.
        Assert.InRange(made.Count, 10, 300);
    }
}
