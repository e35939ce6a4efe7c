import Basics
import Requests
import TestSupport
import Testing

@testable import Products
@testable import Scenes

/// Tests extracting acquisition dates from file and folder names.
struct NamedDateTests {
    private func day(_ names: String..., sensor: Scene.Sensor = .plain) -> String? {
        Acquisition(id: "x", of: SensorIdentity(sensor: sensor), named: names).acquired.map(Timestamp.text)
    }

    @Test(
        arguments: [
            ("chirps-v2.0.2020.07.03.tif", "2020-07-03"), ("lai_doy2020218_aid0001.tif", "2020-08-05"),
            ("VNP13A1.A2020366.h30v10.tif", "2020-12-31"), ("rain_2020-07.tif", "2020-07-01"),
            ("rain_202007.tif", "2020-07-01"), ("cover_2020.tif", "2020-01-01"),
            ("change_2015_2020.tif", nil), ("MOD13A1_NDVI_2016_193.tif", "2016-07-11"),
            ("ndvi_2016193.tif", "2016-07-11"),
            ("tas_1901.tif", "1901-01-01"), ("tas_18811231.tif", "1881-12-31"),
            ("rain_2020_7_3.tif", "2020-07-03"), ("rain_03Jul2020.tif", "2020-07-03"),
            ("July_2020.tif", "2020-07-01"), ("rain_2020_Q3.tif", "2020-07-01"),
            ("c_gls_NDVI300_202007110000_GLOBE_V1.0.1.nc", "2020-07-11"),
            ("gm_cyear_3_x49y24_2019--P1Y_red.tif", "2019-01-01"),
            ("WorldCover_10m_2021_v200.tif", "2021-01-01"), ("cover_2020_10m.tif", "2020-01-01"),
            ("chirps-v2.0.2020.tif", "2020-01-01"), ("tile_12_2020.tif", "2020-01-01"),
            ("cover_v3.0.1_2016.tif", "2016-01-01"), ("cover_version2.1-2016.tif", "2016-01-01"),
            ("rain_v2.0.07.2020.tif", nil), ("rain_v3.0.1_07_2016.tif", nil),
            ("2020/07/03/rain.tif", "2020-07-03"),
            ("got_2024-03-01/rain_2020-07.tif", "2020-07-01"), ("2024-07-03/tile_2048.tif", "2024-07-03"),
            ("MOD15A2H.A2024193.h19v04.061.2024202034955.hdf", "2024-07-11"),
            // These digits may denote a time, but their format is not recognised.
            ("chirps-v2.0.2020.07.1.tif", nil), ("rain_03.07.2020.tif", nil), ("rain_07_2020.tif", nil),
            ("rain_2020W27.tif", nil), ("rain_2020_27.tif", nil),
            ("rain_202007_d2.tif", nil), ("rain_2020_0703.tif", nil), ("2020/rain_07.tif", nil),
            ("rain_2020-02-31.tif", nil), ("dem_2000m.tif", nil),
            ("9e8449ee-9f27-440f-949b-69f98a200921.tif", nil),
            ("tile_12345678.tif", nil),
        ] as [(String, String?)])
    func datesInGenericFileNames(name: String, date: String?) {
        expectEqual(
            (NamedDate.of(name.split(separator: "/").reversed().map { String($0) })?.start).map(
                Timestamp.day),
            date)
    }

    @Test(arguments: [
        ("LC08_L2SP_033032_20231008_20231017_02_T1_SR_B4.TIF", "2023-10-08"),
        ("LC80330322023281LGN00_sr_band4.tif", "2023-10-08"), ("LE70330322004060EDC00", "2004-02-29"),
    ])
    func landsatsOldAndNewNames(name: String, date: String) {
        expectEqual(day(name, sensor: .landsat), "\(date)T00:00:00Z")
    }

    @Test(
        arguments: [
            ("field_2024-07-03.tif", "2024-07-03"), ("20240703_red.tif", "2024-07-03"),
            ("2024_07_03 north.tif", "2024-07-03"), ("S2A_33TWM_20240703_0_L2A", "2024-07-03"),
            ("stack_20240703-v2.tif", "2024-07-03"),
            ("2024-07-01_2024-07-31.tif", "2024-07-01"), ("2024.tif", "2024-01-01"),
            // Two dates, a day that does not exist, other numbers.
            ("20240701_made_20240731.tif", nil), ("20240231.tif", nil), ("tile_12345678.tif", nil),

            ("12024070355.tif", nil),
        ] as [(String, String?)])
    func otherNames(name: String, date: String?) {
        expectEqual(day(name), date.map { "\($0)T00:00:00Z" })
    }

    @Test func theFolderTellsWhatTheFileDoesNot() {
        expectEqual(day("red.tif", "2024-07-03", "2020-01-01"), "2024-07-03T00:00:00Z")
        expectEqual(day("20240703T101559_stack.tif"), "2024-07-03T10:15:59Z")
        expectEqual(day("red.tif", "scene", "2020-01-01"), nil)
        expectEqual(
            day("S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057.tif"), "2023-08-15T09:50:31Z")
    }
}
