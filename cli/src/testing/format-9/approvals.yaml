    - name: roastery-rate
      actor: roastery
      usage: analytics
      sql: |
        -- Households that buy coffee
        SELECT young, count(*) AS households, 100.0 * count(*) FILTER (WHERE buys) / count(*) AS rate
        FROM (
          SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS buys
          FROM retail.purchase GROUP BY subject
        ) household
        GROUP BY 1 ORDER BY 1
      digest: 74bbacd3cee6217347c9370f7e3f47d00915b670ed4bd5ab41ce097f2d3a5542
      plan: H4sIAAAAAAACA+1VzY6bMBB+lzmjFeSPhXMfoPd1FE3sgVg1NsV2txHi3SsbEhGSTbfttTcznu9nZmzTg/2uvirUUELPQJgGpWZQMujIoVQvre/4CS0xSEJMoZNGWwblW8+AG+Wb8YsB1nSoO+PbmNp2RnjuLpF9wsC0kdhy1AyGpA+QuqMaHV0Iq1G7wZ+RRGNDMXC4ZqaHNG79QOXDXs9ASetGC14L6g6b7Y1eqOcWcKW9tTzlj0UxGIbo8TOWso8tcVNVRJ81tOjaQ1OBSerWB4E0YfCNzrF9M4WrNQYx3Tp01JB2lz4L2ZC280mSUnFdobKUuM7T/gOP97O48zi3mAWLUotx9r6xEWI5KhJfzLueDIw75VsasO8k61MEj/anvdBY0rU7Ra6x6aYa7U1jasm0KpR9y5I8hUrlqHtSZfawyuR3ovso+7/V91Drm+UVwK6+CM+WfzKOfhbT1qF2Mc+dW5qunaM6zHkmHP39LTSdbtcFGl/J8V17WMxTCUFcNqiWEi/bhYhBRZbTvxU8I2y8crJV59uo9UfXIXfhhC0P9X6ABDg6VKb2BGW//FVACcdC8Hy9qVIqcsGzLKM8F5vd6zHL1/kOeVrwouKrYiN2K9ptU77hu9c1Fke+zbFar2AYfgEiKxw2mgYAAA==
    - name: roastery-sum
      actor: roastery
      usage: analytics
      sql: |
        -- Spend by age
        SELECT age_group, sum(spend) AS cents FROM retail.purchase GROUP BY 1 ORDER BY 1
      digest: 2daab3a85c067ccce5b4303ff4da709360a7f7c25309890a80f868762a93f3e4
      plan: H4sIAAAAAAACA42RTY6DMAyF7+I1GkH5K6znALOvK+QmhqKGhCGkXSDuPiJhpGnVxSxtx+99z1nAfqsvRRpqWBCkGajXCDXCxDP16mN0k7iSZYRo6ymae6MtQn1aEIRRbggVAnXcdJNxo39qR9YS4RwhmNELWkEaYd06dqaZB9bzr5DsB9b2rzIrtes6LXlqstzLZnlDWjbmzpOvnb5p89DB6E7KMUK9IGga2Ls+U+0ogRth9TS9Ht2MUMcRwq3fqDdaN9gQRJBi+elNPFqY1Kd4231w31235SQE22cLgmLdzVevlQTvNqC14b4jm1ExwvqsEv1j1brBt9/l3e/+LusL7npeIQJBMynTOYZ6ef1zqOFSSVGmWRtzVUqRJAmXpcyK4yUp07IgEVeiasWhymRx4CKPRSaKY0rVReQltekB1vUHVLHQ6GMCAAA=
    - name: roastery-prices
      actor: roastery
      usage: marketing
      study: |
        name: prices
        title: What households pay
        purpose: Do young households pay less?
        usage: marketing
        budget: 40%
        cohort:
          sql: |
            SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS coffee,
              least(greatest(max(spend), 600), 1800) AS cents
            FROM retail.purchase GROUP BY subject
        steps:
          baseline: { kind: baseline, by: young, variables: [cents, coffee] }
          crude: { kind: comparison, by: young, outcome: coffee }
          lines:
            kind: sql
            sql: SELECT young, count(*) AS lines FROM cohort JOIN retail.purchase USING (subject) GROUP BY 1 ORDER BY 1
      digest: f16240c408a170ae5ef21dcbf214a21b46d94f85eb87907ffbff2ec5ab947573
      plan: H4sIAAAAAAACA+1YbW/cNhL+KwMChZ2DamjfX4rikLv4UhdpEthOD4XXZ1DUSGJDkQpJeWsY/u+HISV7d2MnOdcN0EP9xVxq+PCZmWdmtHvNNK+RLVljpUDHElZLYc1xZdiSDVP6YwlreIlseXbGvPQKWXLG/l1xD5VpHVZG5Q4afsXOz5Mz1rS2MS7YHGnwFYJrs1p6j3bPwdrY3C3hhYEr0+pyBwEUOvf3iCNMZawnmJPDV4f/PCWYX1H4BDJj1IWx+7zEi9KatoHvYa/VOdqL8WTvGTw/ieB3lo01eSv8nbUwRYEYbeM6gVeHz09O918eHz4/PTw53a/5b/uuQZ0/S2Caps8SGMzTNJ5A7R386/jNT2DRc6kOmtaKijuEl8dv3r2Ff/zSs+18sdKjlZwlZ51vqq21I+d2AJZw61UCW7QTCGwioGl90/oAkHGHSmpchljrts7QgimgQdMohMJYQC4quOSqRXrQxYbrHLhS4CmRhVHKrN2dtTfmu+jnA7hSR0NTwGAMGde5g8KammIF3oRgfdfF9gGItfTVLYj0DoaRJIlQ2DbH5UPs7weMPj18VSTDEkbhcgmsKykqqPkVWOR5b2pa72SOASdqMN7GtVujJdc6PXZxFKbVfv9vQRgBOAojHoUf3xy9/kgk706OXr+E/U4iz+5EM4A3xy8Oj8OyqyYrL7m4AmVcyPY4/Ybc2i2rrM1L9CFcNbfv0UuiZrTAJPpecKkwDwGy2CD3mINtSYKMDnFo0DqjKa2+kg5+5q3yS+AeauM8YOOkMhpGB4MxbeaoPIdB+p9vpwk4A1wDXqKGskXnyIBDwYUHnpnWE9saBNeQoTA1QttQGOfDb8DKsvL3cBhFAi6qk2TKm8aaSwR5D6vJwfypSA3S9I5ViATPc0dPKOSUhahy4yu08KFF56XRLibL8QLLlts8pOr0VjQOuEXwxnPlYjos17mpQRvpOtlSDwRtwKIwNj9gCXtHHS1mIzrPVSARIgPC1E3r0YHR6grWFKZgSp0alHTeRVznTROcp6OBAmG/DVrfcyCMdqh9ML0yrQXbdk1jS2LgvIxJUFcH0Vkla+k7R6WD0KP2HKAWil9idNnJulWktcilscaj8KCNr6QuOyCuKFeh/xAa11fgGiV9r/NAGnhtdBlJeWxc0slY6hJ42Oo6mnsvg12vYeDKaCr60EZCwHNwbU3oYatrroGFr4zDqLkfnv989PplAq+Ofjo6BZKnptYQk25pUvHL0Cx6aMIMQwjIg8y0uvO6uzP0Cdc71TUbnpGmeW9emTVeooUC10F+xKY/R2nmHixZRnvKMInacl1iCH0scO5hHKNEFQW5aTMldckSZjTlVFQRFAzd5ehGroh/YEfR5B5r1L5vka6i2VCZNdTkG2W2kmVFhZoZX8U0FjK+GJz88Pzb4WQK+UwM5ovxgo+yyXyazTjHIp9McDSejQSfZnOcpqMhT+eC56P5bJ5lWbYYiGwxn06yORcRlbqZC2PzPGHBJ7Y8u+7fWfrZxxLmPqi3imu2ZNcrlpuaS71iy9XufF2xhPYUD2W7IrBVP47p04rdzt9gujWCw06Ywit2nqyYacIVTnC9YjfJNR0uLZbcYw9dRBY1/y0cJt5h4+LWMr1Iw6Mw4VZseb1iVL6RTP9Ws3UfebZ94BZ2m3xnH91bsZubwPFLKA0ephSn6JcS+jh+jyc1fPCWLif3oRNNqZuW2KfJir3Hq5CbDfq3V3RJ7M0HdyaFVB5tuGFdoe3u57bs87yx/ESOd9ltxtC9bpXa3tPG9y7c1mR/Sy5r1G5TxKhUWBdcOUy8bfH8gXB9nthW2IYUNkkBplC3tYt1ILjC/IVZ645AfLI8S+nsGmmGUhAj/e4ZKQl16auAFVVmikivk0DsjJSKLZTkU0cxL7Er32kaH83S6Nm8+7/o/g/SfjHoF8N+MeoX434x6RfTftHjDgIw+dbxrqTzprS83lXp/6CS4b3JINdv97TzXPtg568a7OrPY9nJs7+YIpFuy6m09N5HdfxYyOj0JqZCHgAfma3hk4dw8LgQ0jdF5Nt9LBTSprP44XeErp8QX48/tYCnoj987FHdKrVJQoQhvKuX85vzG7qgH+zh699Xm+p/zfInm+Vff9z+gZM3eYrW80U3bYaHBu1fQ//zY6Q76tovHBf/B0Mk/X3z5+M2/FmwHIWsudrlcTDZhnNt5i0X/gkhH3iz2J0U4Se3P2hS/DnnwiNa8EYAtkriVyP16OMB8tiestHhG2vot8/ufoVFz7bmXlQY285F92EUofWOF8Qu5rNTx3Brnow+N0/u3Ni+5z4XnrYVb8b1kxEb/1m6cPhB6aOTsVjPEya458qULbLl9W5J0u84i1zMRuMixcUsF4PBAGezfDydZ4PZaDblIl2IRSGGi3E+HeJ0koqxmM5HfJGJyYwXoyG7ufkv5z3238gaAAA=
