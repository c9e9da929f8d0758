using System.Buffers.Binary;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Tests;

/// <summary>Files of rows that a database takes over stand below what it has, also once it merges everything again.</summary>
public sealed class TakenFileTests : IDisposable
{
    private const int Rows = 2000;

    /// <summary>Of so many rows that follow each other, the first ones are written by hand.</summary>
    private const int Every = 10;
    private const int Written = 4;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-taken-").FullName;
    private readonly RocksCache _cache = new(4 << 20);

    [Fact]
    public void What_was_there_before_hides_them_and_a_file_comes_twice_after_a_crash()
    {
        using (var database = Open(takesFiles: true))
        {
            for (int round = 0; round < 12; round++)
            {
                // All over the keys, as log changes pages, and often enough to be merged.
                for (int i = round % Written; i < Rows; i += Every)
                {
                    database.Put(Key(i), Value(i, 2));
                }

                database.Flush();
            }

            Take(database, 0, Rows / 2, _ => 1);
            Take(database, Rows / 2, Rows, _ => 1);
            RequireAll(database);
            Take(database, Rows / 2, Rows, Version);
            RequireAll(database);
        }

        using (var database = Open(takesFiles: false))
        {
            RequireAll(database);
            for (int round = 0; round < 12; round++)
            {
                database.Put(Key(0), Value(0, 2));
                database.Put(Key(Rows - 1), Value(Rows - 1, 1));
                database.Flush();
            }

            RequireAll(database);
        }
    }

    public void Dispose()
    {
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private RocksDb Open(bool takesFiles) => new(Path.Combine(_folder, "db"), _cache, 1 << 20, takesFiles);

    private void Take(RocksDb database, int first, int end, Func<int, byte> version)
    {
        using var file = new SortedFile(Path.Combine(_folder, "part"), arePacked: true);
        for (int i = first; i < end; i++)
        {
            file.Put(Key(i), Value(i, version(i)));
        }

        file.Finish();
        database.Take(file);
    }

    /// <summary>Rows written by hand have a two, all others a one.</summary>
    private static byte Version(int i) => i % Every < Written ? (byte)2 : (byte)1;

    private static void RequireAll(RocksDb database)
    {
        for (int i = 0; i < Rows; i++)
        {
            Assert.Equal(Value(i, Version(i)), database.Get(Key(i)));
        }
    }

    private static byte[] Key(int i)
    {
        var key = new byte[12];
        BinaryPrimitives.WriteInt32BigEndian(key, i);
        return key;
    }

    private static byte[] Value(int i, byte version)
    {
        var value = new byte[8000];
        new Noise(i).Fill(value);
        value[0] = version;
        return value;
    }
}
