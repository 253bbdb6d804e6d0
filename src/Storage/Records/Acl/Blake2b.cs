using Org.BouncyCastle.Crypto.Digests;

namespace Consul.Fast.Storage.Records;

/// <summary>BLAKE2b with 32 bytes of output and no key (RFC 7693).</summary>
internal static class Blake2b
{
    private const int HashSize = 32;

    public static byte[] Hash(ReadOnlySpan<byte> data)
    {
        var digest = new Blake2bDigest(HashSize * 8);
        digest.BlockUpdate(data);
        byte[] hash = new byte[HashSize];
        digest.DoFinal(hash, 0);
        return hash;
    }
}
