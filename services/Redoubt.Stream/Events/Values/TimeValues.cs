namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes dates, times and intervals. The input has DateStyle ISO, IntervalStyle postgres and the time zone UTC.</summary>
internal static class TimeValues
{
    /// <summary>Debezium's numbers for the infinities of a timestamp, in either unit.</summary>
    private const long LatestTimestamp = 9_223_372_036_825_200_000;

    private const long EarliestTimestamp = -9_223_372_036_832_400_000;

    private const long Second = 1_000_000;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    /// <summary>Debezium's month: a twelfth of 365.25 days.</summary>
    private const long Month = Day * 1461 / 48;

    private static ReadOnlySpan<short> DaysBeforeMonth => [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];

    private static ReadOnlySpan<int> PowersOfTen => [1, 10, 100, 1000, 10_000, 100_000, 1_000_000];

    public static bool TryWriteDate(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        var cursor = new TextCursor(text);
        if (!TryReadDate(ref cursor, out long year, out long month, out long day))
        {
            return TryWriteInfinity(json, text, int.MinValue, int.MaxValue);
        }

        json.WriteNumber(DaysSince1970(ReadEra(ref cursor, year), month, day));
        return cursor.IsAtEnd;
    }

    public static bool TryWriteTime(ByteBuffer json, ReadOnlySpan<byte> text, bool inMillis)
    {
        var cursor = new TextCursor(text);
        return TryReadTime(ref cursor, out long micros) && cursor.IsAtEnd && TryWriteInUnit(json, micros, inMillis);
    }

    public static bool TryWriteTimestamp(ByteBuffer json, ReadOnlySpan<byte> text, bool inMillis)
    {
        var cursor = new TextCursor(text);
        if (!TryReadDate(ref cursor, out long year, out long month, out long day)
            || !cursor.Skip(' ') || !TryReadTime(ref cursor, out long time))
        {
            return TryWriteInfinity(json, text, EarliestTimestamp, LatestTimestamp);
        }

        // PostgreSQL counts from 2000, so its last thirty years do not fit into 64 bits of microseconds since 1970.
        long days = DaysSince1970(ReadEra(ref cursor, year), month, day);
        var value = inMillis ? (days * (Day / 1000)) + (time / 1000) : Math.BigMul(days, Day) + time;
        json.WriteNumber((long)value);
        return cursor.IsAtEnd && value > EarliestTimestamp && value < LatestTimestamp && (!inMillis || time % 1000 == 0);
    }

    /// <summary>In UTC. Times of different zones are different keys, so a key is only written if it is in UTC already.</summary>
    public static bool TryWriteZonedTime(ByteBuffer json, ReadOnlySpan<byte> text, bool isKey)
    {
        var cursor = new TextCursor(text);
        if (!TryReadTime(ref cursor, out long time) || !TryReadZone(ref cursor, out long zone) || !cursor.IsAtEnd || (isKey && zone != 0))
        {
            return false;
        }

        json.Write((byte)'"');
        WriteClock(json, zone == 0 ? time : (((time - zone) % Day) + Day) % Day, leastDigits: 0);
        json.Write("Z\""u8);
        return true;
    }

    /// <summary>ISO 8601, where 1 BC is the year 0, and a year that does not fit into four digits has a sign.</summary>
    public static bool TryWriteZonedTimestamp(ByteBuffer json, ReadOnlySpan<byte> text, int precision)
    {
        if (TryCopyZonedTimestamp(json, text, precision))
        {
            return true;
        }

        var cursor = new TextCursor(text);
        if (!TryReadDate(ref cursor, out long year, out long month, out long day)
            || !cursor.Skip(' ') || !TryReadTime(ref cursor, out long time))
        {
            json.WriteString(text);
            return text.SequenceEqual("infinity"u8) || text.SequenceEqual("-infinity"u8);
        }

        if (!cursor.Skip("+00"u8))
        {
            return false;
        }

        year = ReadEra(ref cursor, year);
        json.Write(year > 9999 ? "\"+"u8 : "\""u8);
        json.WriteNumber(year, "D4");
        WriteTwoDigits(json, '-', month);
        WriteTwoDigits(json, '-', day);
        json.Write((byte)'T');
        WriteClock(json, time, precision);
        json.Write("Z\""u8);
        return cursor.IsAtEnd;
    }

    /// <summary>Reads <c>1 year -2 mons +3 days -04:05:06.7</c>. A month has no exact length, so a key with months is declined.</summary>
    public static bool TryWriteInterval(ByteBuffer json, ReadOnlySpan<byte> text, bool isKey)
    {
        var cursor = new TextCursor(text);
        Int128 micros = 0;
        do
        {
            int sign = cursor.Skip('-') ? -1 : 1;
            _ = cursor.Skip('+');
            if (!cursor.TryReadNumber(10, out long count))
            {
                return TryWriteInfinity(json, text, long.MinValue, long.MaxValue);
            }

            long unit = cursor.Skip(" year"u8) ? 12 * Month : cursor.Skip(" mon"u8) ? Month : cursor.Skip(" day"u8) ? Day : Hour;
            long rest = 0;
            if ((unit == Hour && !TryReadAfterHours(ref cursor, out rest)) || (unit >= Month && isKey))
            {
                return false;
            }

            _ = cursor.Skip('s');
            micros += sign * (Math.BigMul(count, unit) + rest);
        }
        while (cursor.Skip(' '));

        json.WriteNumber((long)micros);
        return cursor.IsAtEnd && micros > long.MinValue && micros < long.MaxValue;
    }

    /// <summary>The usual <c>2020-01-02 03:04:05.678+00</c> keeps its digits. For any other text, nothing is written.</summary>
    private static bool TryCopyZonedTimestamp(ByteBuffer json, ReadOnlySpan<byte> text, int precision)
    {
        var least = "0000-00-00 00:00:00.000000"u8;
        var most = "9999-19-39 29:59:59.999999"u8;
        const int DateBytes = 10, WholeBytes = 19;
        if (text is not [.. var stamp, (byte)'+', (byte)'0', (byte)'0']
            || stamp.Length is < WholeBytes or WholeBytes + 1 || stamp.Length > least.Length)
        {
            return false;
        }

        for (int i = 0; i < stamp.Length; i++)
        {
            if (stamp[i] < least[i] || stamp[i] > most[i])
            {
                return false;
            }
        }

        if (TwoDigits(stamp[5..]) is < 1 or > 12 || TwoDigits(stamp[(DateBytes + 1)..]) > 23)
        {
            return false;
        }

        var target = json.Reserve(least.Length + 3);
        target[0] = (byte)'"';
        least.CopyTo(target[1..]);
        stamp.CopyTo(target[1..]);
        target[1 + DateBytes] = (byte)'T';
        int last = least.Length;
        while (last > WholeBytes + 1 + precision && target[last] == '0')
        {
            last--;
        }

        last -= target[last] == '.' ? 1 : 0;
        target[last + 1] = (byte)'Z';
        target[last + 2] = (byte)'"';
        json.Length += last + 3;
        return true;

        static int TwoDigits(ReadOnlySpan<byte> digits) => ((digits[0] - '0') * 10) + digits[1] - '0';
    }

    private static bool TryWriteInfinity(ByteBuffer json, ReadOnlySpan<byte> text, long earliest, long latest)
    {
        bool isLatest = text.SequenceEqual("infinity"u8);
        json.WriteNumber(isLatest ? latest : earliest);
        return isLatest || text.SequenceEqual("-infinity"u8);
    }

    private static bool TryWriteInUnit(ByteBuffer json, long micros, bool inMillis)
    {
        json.WriteNumber(inMillis ? micros / 1000 : micros);
        return !inMillis || micros % 1000 == 0;
    }

    private static bool TryReadDate(ref TextCursor cursor, out long year, out long month, out long day)
    {
        (month, day) = (0, 0);
        return cursor.TryReadNumber(7, out year) && cursor.Skip('-') && cursor.TryReadNumber(2, out month) && month is >= 1 and <= 12
            && cursor.Skip('-') && cursor.TryReadNumber(2, out day);
    }

    private static long ReadEra(ref TextCursor cursor, long year) => cursor.Skip(" BC"u8) ? 1 - year : year;

    private static bool TryReadTime(ref TextCursor cursor, out long micros)
    {
        micros = 0;
        if (!cursor.TryReadNumber(2, out long hours) || !TryReadAfterHours(ref cursor, out micros))
        {
            return false;
        }

        micros += hours * Hour;
        return micros <= Day;
    }

    private static bool TryReadAfterHours(ref TextCursor cursor, out long micros)
    {
        micros = 0;
        if (!cursor.Skip(':') || !cursor.TryReadNumber(2, out long minutes)
            || !cursor.Skip(':') || !cursor.TryReadNumber(2, out long seconds))
        {
            return false;
        }

        if (cursor.Skip('.'))
        {
            int before = cursor.Rest.Length;
            if (!cursor.TryReadNumber(6, out micros))
            {
                return false;
            }

            micros *= PowersOfTen[6 - (before - cursor.Rest.Length)];
        }

        micros += (minutes * Minute) + (seconds * Second);
        return true;
    }

    /// <summary>Reads <c>+02</c>, <c>-03:30</c> or <c>+00:19:32</c>.</summary>
    private static bool TryReadZone(ref TextCursor cursor, out long micros)
    {
        micros = 0;
        int sign = cursor.Skip('+') ? 1 : cursor.Skip('-') ? -1 : 0;
        long unit = Hour;
        do
        {
            if (sign == 0 || !cursor.TryReadNumber(2, out long count))
            {
                return false;
            }

            micros += sign * count * unit;
            unit /= 60;
        }
        while (unit >= Second && cursor.Skip(':'));

        return true;
    }

    /// <summary>In the proleptic Gregorian calendar, with a year 0.</summary>
    private static long DaysSince1970(long year, long month, long day)
    {
        // The calendar repeats after 400 years. Moving ahead by whole cycles keeps the divisions away from negative numbers.
        const long Cycles = 25_000, DaysOfCycle = 146_097, DaysFromYear1 = 719_162;
        long wholeYears = year + (400 * Cycles) - 1;
        long leapYears = month > 2 ? wholeYears + 1 : wholeYears;
        long days = (365 * wholeYears) + (leapYears / 4) - (leapYears / 100) + (leapYears / 400);
        return days + DaysBeforeMonth[(int)month - 1] + day - 1 - (Cycles * DaysOfCycle) - DaysFromYear1;
    }

    private static void WriteClock(ByteBuffer json, long micros, int leastDigits)
    {
        json.Write((byte)('0' + (micros / Hour / 10)));
        json.Write((byte)('0' + (micros / Hour % 10)));
        WriteTwoDigits(json, ':', micros / Minute % 60);
        WriteTwoDigits(json, ':', micros / Second % 60);
        int fraction = (int)(micros % Second);
        if (fraction != 0 || leastDigits > 0)
        {
            json.Write((byte)'.');
            json.WriteNumber(fraction, "D6");
            for (int digits = 6; digits > leastDigits && json.Written[^1] == '0'; digits--)
            {
                json.Length--;
            }
        }
    }

    private static void WriteTwoDigits(ByteBuffer json, char lead, long value) =>
        json.Write([(byte)lead, (byte)('0' + (value / 10)), (byte)('0' + (value % 10))]);
}
